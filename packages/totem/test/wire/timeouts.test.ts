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

function decoded(bytes: Uint8Array): CommitToken | undefined {
  return decodeCommitToken(new DataView(bytes.buffer), 0, bytes.length).token;
}

describe('the timeouts in a commit token', () => {
  for (const addition of [{}, { failureTimeout: 3000 }, { adaptiveToken: 6400 }])
    it(`follow the other bytes of the token for ${JSON.stringify(addition)}, and count only if they are complete`, () => {
      const former = { ...plain, ...addition };
      const token = { ...former, timeouts: { token: 1, consensus: 2, heartbeat: 3 } };
      const bytes = encoded(token);
      const added = [...Buffer.from('Time'), 1, 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0];
      assert.deepEqual([...bytes], [...encoded(former), ...added]);
      assert.deepEqual(decoded(bytes), token);
      for (let missing = 1; missing <= added.length; missing++)
        assert.deepEqual(decoded(bytes.slice(0, -missing)), former);
    });

  it('never exceed the longest timer', () => {
    const all = (value: number) => ({ token: value, consensus: value, heartbeat: value });
    assert.deepEqual(decoded(encoded({ ...plain, timeouts: all(2 ** 32 - 1) }))?.timeouts, all(2 ** 31 - 1));
  });
});
