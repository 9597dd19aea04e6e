import assert from 'node:assert/strict';
import { value, type Cluster, type DatabaseValue, type Logger } from '@coterie/sdk';
import { LegacyMessage, LegacyTransfer, type TransferredMap } from '../dist/legacy-transfer.js';
import type { Stamp } from '../dist/stamp.js';

const KEYS = 20_000;
const ring = { representative: 1, sequence: 9 };
const view = { ring, members: [1, 2], transitional: [] };
const silent = { debug: () => undefined } as unknown as Logger;
const member = { view, wire: 1, onQuorum: () => undefined };

/** A map that counts how often its own keys and those of others are read. */
class CountingMap implements TransferredMap {
  read = 0;
  judged = 0;
  adopted: ReadonlyMap<string, DatabaseValue> | undefined;

  constructor(
    readonly stamp: Stamp,
    private readonly keys: number,
  ) {}

  *entries(): Iterable<[string, DatabaseValue]> {
    for (let i = 0; i < this.keys; i++) {
      this.read++;
      yield [`cluster.${i}`, value.u32(i)];
    }
  }
  fits(): boolean {
    this.judged++;
    return true;
  }
  agreed(): void {}
  adopt(_: Stamp, entries: ReadonlyMap<string, DatabaseValue>): void {
    this.adopted = entries;
  }
}

describe('the transfer of a map with many keys', () => {
  it('makes each part when there is room for it, and reads each key once', () => {
    const map = new CountingMap({ quorateIn: 5, changes: KEYS }, KEYS);
    const newcomer = new CountingMap({ quorateIn: 0, changes: 0 }, 0);
    let room = 0;
    const receiver = new LegacyTransfer(
      { ...member, nodeId: 2 } as unknown as Cluster,
      newcomer,

      silent,
    );
    const multicast = (fn: number, _codec: unknown, message: unknown) => {
      if (room === 0) return false;
      room--;
      if (fn === LegacyMessage.here) receiver.receiveHere(message as never, 1);
      else receiver.receiveSnapshot(message as never, 1);
      return true;
    };
    const sender = new LegacyTransfer({ ...member, nodeId: 1, multicast } as never, map, silent);
    sender.init(view);
    receiver.init(view);
    assert.equal(map.read, 0);
    for (let calls = 0; ; calls++) {
      room = 1;
      if (sender.process() === 'done') break;
      assert.ok(map.read <= (calls + 1) * 4000, `${map.read} keys were read for ${calls} parts`);
    }
    receiver.activate();
    assert.equal(newcomer.adopted?.size, KEYS);
    assert.deepEqual([map.read, newcomer.judged], [KEYS, KEYS]);
  });
});
