import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { SharedKey } from '@coterie/config';
import { protectionOf } from '../dist/adapters/protection.js';

type Settings = Parameters<typeof protectionOf>[0];

const bytes = (fill: number): Uint8Array => new Uint8Array(256).fill(fill);

function sealed(fill: number, cipher = 'aes256'): Settings {
  const key = new SharedKey(bytes(fill));
  return { key, transportSettings: { encryption: { cipher, hash: 'sha256' } } } as unknown as Settings;
}

describe('how a node protects its packets', () => {
  it('is the same for the same key, and another for another key or the next challenge', () => {
    const first = protectionOf(sealed(1), '1.4 1 1');
    assert.match(first!.fingerprint, /^[0-9a-f]{8}$/);
    assert.equal(first!.method, 'aes256/sha256');
    assert.deepEqual(protectionOf(sealed(1), '1.4 1 1'), first);
    for (const other of [protectionOf(sealed(2), '1.4 1 1'), protectionOf(sealed(1), '1.4 1 2')])
      assert.notEqual(other!.fingerprint, first!.fingerprint);
    assert.equal(protectionOf(sealed(1, 'aes128'), '1.4 1 1')!.method, 'aes128/sha256');
  });

  it('shows nothing that a hash of the key alone would', () => {
    const { fingerprint } = protectionOf(sealed(1), '')!;
    for (const hash of ['md5', 'sha1', 'sha256'])
      assert.ok(!createHash(hash).update(bytes(1)).digest('hex').includes(fingerprint));
  });

  it('is known without a key, and unknown of transports that have none', () => {
    const clear = { transportSettings: { encryption: {} } } as unknown as Settings;
    assert.deepEqual(protectionOf(clear, ''), { method: 'none', fingerprint: '' });
    assert.equal(protectionOf({ transportSettings: {} } as unknown as Settings, ''), undefined);
  });
});
