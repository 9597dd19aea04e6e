import assert from 'node:assert/strict';
import { decodeCommitToken, encodeCommitToken, type CommitToken } from '../../dist/wire/commit-token.js';

const plain: CommitToken = {
  ...{ nodeId: 1, tokenSeq: 1, representative: 1, ringSequence: 4, retransFlag: 0, membIndex: 1 },
  members: [1],
  entries: [{ representative: 1, ringSequence: 0, aru: 0, highDelivered: 0, receivedFlag: 1 }],
};

function encoded(token: CommitToken): Uint8Array {
  const bytes = new Uint8Array(200);
  return bytes.slice(0, encodeCommitToken(token, new DataView(bytes.buffer), 0));
}

describe('the adaptive timeout in a commit token', () => {
  it("follows corosync's bytes, and counts only if it is complete", () => {
    const token = { ...plain, adaptiveToken: 6400 };
    const bytes = encoded(token);
    assert.deepEqual([...bytes], [...encoded(plain), ...Buffer.from('Slow'), 0, 25]);
    const decoded = (length: number) =>
      decodeCommitToken(new DataView(bytes.buffer, 0, length), 0, length).token;
    assert.deepEqual(decoded(bytes.length), token);
    for (let missing = 1; missing <= 6; missing++) assert.deepEqual(decoded(bytes.length - missing), plain);
  });
});
