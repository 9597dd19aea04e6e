import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/contract';
import { RecordedLog } from '@coterie/test-support';
import { ReservedRingIds } from '../dist/storage/reserved-ring-ids.js';

/** A disk that answers when it is told to. */
class SlowDisk {
  held = Buffer.alloc(8);
  readonly writing: { readonly bytes: Uint8Array; readonly settle: (error?: Error) => void }[] = [];

  get sequence(): number {
    return Number(this.held.readBigUInt64LE());
  }

  read = () => this.held;
  write = (_: string, bytes: Uint8Array) => void (this.held = Buffer.from(bytes));
  save = (_: string, bytes: Uint8Array) =>
    new Promise<void>((resolve, reject) =>
      this.writing.push({ bytes, settle: (error) => (error === undefined ? resolve() : reject(error)) }),
    );

  async answer(error?: Error): Promise<void> {
    const next = this.writing.shift();
    assert.ok(next, 'nothing is being written');
    if (error === undefined) this.held = Buffer.from(next.bytes);
    next.settle(error);
    await new Promise(setImmediate);
  }
}

describe('reserved ring sequences', () => {
  let disk: SlowDisk;
  let log: RecordedLog;
  let answers: (string | undefined)[];

  const open = () => new ReservedRingIds(disk, 1, log);
  const reserve = (ids: ReservedRingIds, sequence: number) =>
    ids.reserve(sequence, (error) => answers.push(error?.message ?? `${sequence}`));

  beforeEach(() => {
    disk = new SlowDisk();
    log = new RecordedLog();
    answers = [];
  });

  it('continue behind what the file says, which is ahead from the start', () => {
    disk.held.writeBigUInt64LE(77n);
    assert.equal(open().load(), 77);
    assert.ok(disk.sequence >= 77 + 512, 'nothing is reserved');
    assert.equal(open().load(), disk.sequence - 1024);
  });

  it('do not wait for the disk as long as the ring continues by itself', async () => {
    const ids = open();
    let sequence = ids.load();
    for (let rings = 0; rings < 1000; rings++) {
      reserve(ids, (sequence += 4));
      assert.equal(answers.at(-1), `${sequence}`);
      assert.ok(disk.sequence >= sequence);
      // It takes as long as 50 rings.
      if (rings % 50 === 0 && disk.writing.length > 0) await disk.answer();
    }
  });

  it('wait where somebody is further ahead, and no longer than that takes', async () => {
    const ids = open();
    ids.load();
    assert.equal(ids.prepare(1_000_000), false);
    reserve(ids, 1_000_004);
    reserve(ids, 2_000_000);
    assert.deepEqual(answers, []);
    await disk.answer();
    assert.deepEqual(answers, ['1000004']);
    assert.equal(ids.prepare(1_000_008), true);
    await disk.answer();
    assert.deepEqual(answers, ['1000004', '2000000']);
    assert.equal(disk.writing.length, 0);
  });

  it('fail where the disk does, but not before they are used up', async () => {
    const ids = open();
    ids.load();
    const full = new CoterieError('COTERIE_E_STATE_WRITE', 'no space');
    for (let sequence = 600; sequence <= 1000; sequence += 100) {
      reserve(ids, sequence);
      await disk.answer(full);
    }
    assert.deepEqual(answers, ['600', '700', '800', '900', '1000']);
    assert.equal(log.lines.filter(({ level }) => level === 'error').length, 1);
    reserve(ids, 1100);
    await disk.answer(full);
    assert.equal(answers.at(-1), 'no space');
    reserve(ids, 1100);
    await disk.answer();
    assert.equal(answers.at(-1), '1100');
  });
});
