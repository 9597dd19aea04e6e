import assert from 'node:assert/strict';
import { formatToken, newToken, parseToken, unwrapToken } from '../dist/cli/cluster/token.js';

describe('The arguments of "cluster join"', () => {
  // This fingerprint is "--------" in base64url.
  const token = formatToken(newToken('192.0.2.1', 5405, '0000fbefbefbefbe'));

  it('have a token in one piece wherever it was wrapped, and keep the flags', () => {
    assert.ok(token.includes('--------'));
    for (let at = 'cot1_'.length; at < token.length; at++) {
      const argv = ['--json', token.slice(0, at), token.slice(at), '--force'];
      assert.deepEqual(unwrapToken(argv), ['--json', token, '--force']);
    }
  });

  it('stay as they are without a whole token', () => {
    for (const argv of [[], ['--force'], [token.slice(0, 30), '--force']])
      assert.deepEqual(unwrapToken(argv), argv);
  });
});

describe('A pasted token', () => {
  it('is refused with the cause if it is in UTF-16 without a byte order mark', () => {
    const token = formatToken(newToken('192.0.2.1', 5405, '0000fbefbefbefbe'));
    assert.throws(() => parseToken(Buffer.from(token, 'utf16le').toString()), /not text in UTF-8/);
    assert.doesNotThrow(() => parseToken(`J\ufffdrgen wrote:\n${token}`));
  });

  it('is refused if any of its fields has changed, or if it is no token', () => {
    const token = newToken('192.0.2.1', 5405, '0000fbefbefbefbe');
    assert.deepEqual(parseToken(formatToken(token)), token);
    const secret = Buffer.from(token.secret);
    secret[0]! ^= 1;
    const id = newToken('192.0.2.1', 5405, token.fingerprint).id;
    for (const change of [
      { id },
      { secret },
      { port: 1 },
      { address: '::1' },
      { fingerprint: '0'.repeat(16) },
    ])
      assert.throws(() => parseToken(formatToken({ ...token, ...change })), /not a whole token/);
    assert.throws(() => parseToken('cot2_'), /not a token: copy all/);
  });
});
