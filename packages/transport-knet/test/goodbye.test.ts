import assert from 'node:assert/strict';
import type { KnetSettings } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { FrameWindow } from '../dist/frame-window.js';
import { sealGoodbye } from '../dist/goodbye.js';
import { Keys } from '../dist/keys.js';
import { DataField, readU16 } from '../dist/packet.js';
import { NodeSealer } from '../dist/sealing/node-sealer.js';

const PACKET = Buffer.from('the goodbye');

function keysFor(settings: Pick<KnetSettings, 'cipher' | 'hash'>): Keys {
  const keys = new Keys(
    (how, key) => new NodeSealer(how, key),
    new ManualTime(),
    () => undefined,
  );
  keys.start(settings as KnetSettings, Buffer.alloc(128, 1));
  return keys;
}

describe('the datagrams of a goodbye', () => {
  it('are encrypted, each with a fresh IV', () => {
    const keys = keysFor({ cipher: 'aes256', hash: 'sha256' });
    const all = [1, 2, 3].flatMap(() => sealGoodbye(1, PACKET, keys)).map((bytes) => Buffer.from(bytes));
    assert.equal(new Set(all.map((bytes) => bytes.toString('hex', 0, 16))).size, 6);
    assert.ok(all.every((bytes) => !bytes.includes(PACKET)));
  });

  it('pass the window of duplicates, whichever frame was the last', () => {
    const datagrams = sealGoodbye(1, PACKET, keysFor({ cipher: 'none', hash: 'none' }));
    const numbers = datagrams.map((bytes) => readU16(bytes, DataField.number));
    const window = new FrameWindow();
    const passes = (number: number): boolean => window.admit(number) !== 'double';
    for (let last = 0; last < 0x10000; last += 61) {
      window.forget();
      for (const seen of [last, ...numbers.filter((number) => Math.abs(number - last) <= 4096)]) {
        window.admit(seen);
        window.mark(seen);
      }
      assert.ok(numbers.some(passes), `after frame ${last}`);
    }
  });
});
