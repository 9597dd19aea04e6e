import assert from 'node:assert/strict';
import { indexPrefix, rowPrefix } from '../dist/definition/catalog.js';
import { succeeded } from '../dist/handlers/invocation.js';
import { EngineInspector, type InspectedPage, type InspectedTimer } from '../dist/index.js';
import { encodeKey, encodePart } from '../dist/storage/keys.js';
import { Prefix, writeLine } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { scan } from '../dist/storage/scan.js';
import { RequestId, type ScanRequest } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { FAILED, JobQueue } from './job-queue.js';

function inspectorOf(store: PagedStore, now = 0): EngineInspector {
  const call = async (id: number, _: unknown, request: ScanRequest): Promise<unknown> => {
    if (id === RequestId.scan) return scan(store, request);
    return id === RequestId.clock ? { now } : { answer: succeeded({ tables: [] }), lines: '' };
  };
  return Reflect.construct(EngineInspector, [{ call }]) as EngineInspector;
}

describe('the inspector', () => {
  it('says whether a job is waiting, running or given up, and for how long it has been running', async () => {
    const q = new JobQueue({ maxAttempts: 2 });
    q.add();
    q.one.report(q.one.take(), FAILED);
    q.one.report(q.one.take(), FAILED);
    q.one.report(q.start(), { ...FAILED, isolate: true });
    const due = q.time.now() + q.dueIn(2)!;
    q.one.pool.isBusy = true;
    q.one.take();
    q.add();
    q.two.take();
    q.time.advance(35_000);
    q.two.step();
    q.add(1e20);
    const inspector = inspectorOf(q.store, q.time.now());
    const statesOf = ({ items }: InspectedPage<InspectedTimer>): object =>
      Object.fromEntries(items.map(({ timer, state, runningMs }) => [timer, `${state} ${runningMs ?? '-'}`]));
    const failing = await inspector.failingActions();
    assert.deepEqual(statesOf(failing), { 1: 'givenUp -', 2: 'waiting -' });
    assert.deepEqual(statesOf(await inspector.timers()), {
      ...statesOf(failing),
      3: 'running 35000',
      4: 'waiting -',
    });
    assert.equal(failing.items[1]!.due.getTime(), due);
  });

  it('shows a job as running without a duration if a node of 0.1.9 holds its lease', async () => {
    const q = new JobQueue();
    q.add();
    q.store.apply([writeLine(Prefix.leases + encodePart('work'), '[[1,2,1,1040000]]')]);
    const [job] = (await inspectorOf(q.store).timers()).items;
    assert.deepEqual([job!.state, 'runningMs' in job!], ['running', false]);
  });

  it('lists the new rows of a table that is being cleared, and not the old ones', async () => {
    const tables = [{ name: 'users', shape: 0, oldestShape: 0, indexes: [], clearing: { stagingId: 7 } }];
    const store = new PagedStore();
    store.apply([
      writeLine(Prefix.catalog, JSON.stringify({ tables, nextIndexId: 8, dropped: [] })),
      writeLine(rowPrefix('users') + encodeKey('old'), writeValue(1)),
      writeLine(indexPrefix(7) + encodeKey('new'), writeValue(2)),
    ]);
    const inspector = inspectorOf(store);
    assert.deepEqual((await inspector.rows('users')).items, [{ key: 'new', row: 2 }]);
  });
});
