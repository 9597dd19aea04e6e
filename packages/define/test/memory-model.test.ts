import assert from 'node:assert/strict';
import { Prng } from '@coterie/testkit/simulation';
import { canHold, capacityOf, queryThreadsOf } from '../dist/storage/memory-model.js';
import { DEFAULT_MAX_BYTES, Quota } from '../dist/storage/quota.js';
import { writeLine } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { keyedCall, remember } from '../dist/ring/tables/idempotency.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { readCatalog } from '../dist/definition/catalog.js';
import { decodeAnswer, failure, success } from '../dist/wire/index.js';

const MIB = 1024 * 1024;

describe('the memory of a node', () => {
  it('has room for a join that replaces a full state by another', () => {
    for (const heap of [16, 128, 256, 4096])
      for (const container of [64, 256, 512, 2047, 2048, 4096, 65_536]) {
        const limits = { heapBytes: heap * MIB, processBytes: container * MIB };
        const full = capacityOf(limits) * 1.1;
        assert.ok(canHold(limits, 2 * full, full), `${heap} MiB of heap in ${container} MiB`);
      }
  });

  it('gives query threads what the data leaves', () => {
    const node = (container: number) => ({ heapBytes: 4096 * MIB, processBytes: container * MIB });
    const empty = [100, 256, 384, 1024].map((container) => queryThreadsOf(node(container), 0));
    assert.deepEqual(empty, [0, 5, 10, 37]);
    const filling = [0.5, 1].map((share) => queryThreadsOf(node(1024), share * capacityOf(node(1024))));
    assert.deepEqual(filling, [18, 0]);
  });

  it('counts 24 MiB for the large memtables of each 2 GiB, without lowering the capacity', () => {
    const node = (container: number) => ({ heapBytes: 65_536 * MIB, processBytes: container * MIB });
    for (const [container, memtables] of [
      [2047, 0],
      [2048, 24],
      [8192, 96],
    ] as const) {
      const spare = (container - 128 - memtables) * MIB;
      const holds = [-1, 1].map((more) => canHold(node(container), spare / 1.6 + more, 0));
      assert.deepEqual(holds, [true, false]);
      assert.equal(queryThreadsOf(node(container), 0), Math.floor(spare / (24 * MIB)));
      assert.equal(capacityOf(node(container)), Math.floor(((container - 128) * MIB) / 4.5));
    }
  });

  it('has room for the keys of a day at 20 calls a second, with the defaults', () => {
    const store = new PagedStore();
    const transaction = new Transaction(store, readCatalog(store), 1.8e12, 'caller');
    const call = keyedCall({
      kind: 'keyed',
      key: crypto.randomUUID(),
      expires: undefined,
      call: 'j["order"]',
    });
    remember(transaction, call, success('j'.padEnd(100, '1')));
    const limits = { heapBytes: 3952 * MIB, processBytes: 16_384 * MIB };
    const { keys, memory } = new Quota(store, {
      maxBytes: DEFAULT_MAX_BYTES,
      capacity: () => ({ node: 1, bytes: capacityOf(limits) }),
      neighbours: () => [],
    });
    assert.ok(20 * 86_400 * transaction.writes.keyGrowth < 0.8 * keys.bytes);
    assert.ok(memory!.bytes > DEFAULT_MAX_BYTES);
  });
});

describe('the tally of a store', () => {
  it('has the bytes of the bookkeeping, also after a load', () => {
    const store = new PagedStore();
    const random = new Prng(1);
    const write = (): string =>
      writeLine(
        'acefkr'[random.below(6)]! + random.below(300),
        random.below(3) === 0 ? undefined : 'xxxxé€'[random.below(6)]!.repeat(random.below(99)),
      );
    for (let round = 0; round < 3000; round++) store.apply([write(), write()]);
    const bytesOf = (prefixes: string): number =>
      Buffer.byteLength(
        [...prefixes]
          .flatMap((prefix) => [...store.scan(prefix)].map((pair) => `${pair.join('\t')}\n`))
          .join(''),
      );
    const expected = { keys: bytesOf('ek'), failures: bytesOf('f'), callers: bytesOf('ac') };
    const loaded = new PagedStore();
    for (const entry of store.entries()) loaded.load(entry);
    assert.deepEqual([store.tally.bytes, loaded.tally.bytes], [expected, expected]);
    assert.equal(loaded.pageBytes, store.pageBytes);
  });
});

describe('the answer for a limit', () => {
  it('is an ordinary failure for earlier releases', () => {
    const answer = failure({ kind: 'FULL', message: 'full' });
    assert.equal((JSON.parse(answer.slice(1)) as { kind: string }).kind, 'FAILED');
    assert.deepEqual(decodeAnswer(answer), { kind: 'failure', failure: { kind: 'FULL', message: 'full' } });
  });
});
