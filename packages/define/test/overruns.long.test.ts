import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { Runtime } from '../dist/handlers/runtime.js';
import type { Batch } from '../dist/ring/tables/batch.js';
import { SchemaChanges } from '../dist/ring/tables/schema-changes.js';
import { logged, started } from './defined-engines.js';

describe('background work that the time limit terminates', () => {
  const engine = defineEngine({
    name: 'slow',
    handlerTimeout: 20,
    tables: { rows: table<number>() },
    internal: {
      spin() {
        for (;;);
      },
    },
    commands: {
      put: ({ rows }) => void rows.set('key', 1),
      spinSoon: ({ after }) => void after(0, 'spin'),
    },
  });
  const TERMINATED = new Error('terminated');
  afterEach(() => mock.restoreAll());

  /** Terminates each batch in this method, until the returned mock is restored. */
  function terminate(method: 'declare' | 'run', applies = (_: Batch): boolean => true) {
    const { limited } = Runtime.prototype;
    const original = SchemaChanges.prototype[method];
    mock.method(Runtime.prototype, 'limited', function (this: Runtime, work: () => void) {
      try {
        return limited.call(this, work);
      } catch (error) {
        if (error !== TERMINATED) throw error;
        return false;
      }
    });
    return mock.method(SchemaChanges.prototype, method, function (this: SchemaChanges, batch: Batch) {
      if (applies(batch)) throw TERMINATED;
      original.call(this, batch);
    }).mock;
  }

  const problemOf = (c: SimulatedCluster): string =>
    String(c.node(1).executive.database.get('runtime.problem.slow.overrun')?.value ?? '');

  /** Returns once node 1 reports the work of this method. */
  async function reported(method: 'declare' | 'run') {
    const c = await started([engine], { nodes: 2 });
    const slow = terminate(method);
    const call = c.use(engine, 1).put();
    call.catch(() => undefined);
    assert.ok(await c.runUntil(() => problemOf(c) !== '', 5000));
    return { c, slow, call };
  }

  it('appears in the status and once in the log, until it succeeds', async () => {
    const { c, slow, call } = await reported('declare');
    assert.match(problemOf(c), /declaring the tables and indexes keeps exceeding the time limit of 20 ms/);
    assert.equal(c.node(1).log.filter((line) => line.includes('keeps exceeding')).length, 1);
    slow.restore();
    await call;
    await c.run(1000);
    assert.equal(problemOf(c), '');
  });

  it('names a pass over a table, and is forgotten when the node can no longer work on it', async () => {
    const { c, slow } = await reported('run');
    assert.match(problemOf(c), /a pass over a table keeps exceeding/);
    c.partition([1], [2]);
    assert.ok(await c.runUntil(() => problemOf(c) === '', 20_000));
    slow.restore();
  });

  it('is not reported if it succeeds after a few attempts, or if a handler is at fault', async () => {
    const c = await started([engine], { nodes: 1 });
    let batches = 0;
    terminate('declare', () => ++batches % 10 !== 0 && batches < 40);
    for (let calls = 0; calls < 4; calls++) await c.use(engine, 1).put();
    await c.use(engine, 1).spinSoon();
    await c.run(600);
    assert.deepEqual(logged(c, /stopped after 20 ms/), [1]);
    assert.deepEqual(logged(c, /keeps exceeding/), []);
  });
});
