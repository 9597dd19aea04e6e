import assert from 'node:assert/strict';
import { CounterRegistry, MemoryDatabase, RefusalRegistry } from '@coterie/observe';
import { ManualTime, RecordedLog } from '@coterie/test-support';

const POOL = { name: 'pool', what: 'The pool is exhausted.', hint: 'Raise its size.' };

function setUp() {
  const time = new ManualTime();
  const log = new RecordedLog();
  const database = new MemoryDatabase((error) => assert.fail(String(error)));
  const counters = new CounterRegistry();
  const refusals = new RefusalRegistry({ database, counters, clock: time, timers: time, logs: () => log }).of(
    'sql',
  );
  return { time, log, database, counters, refusals };
}

describe('refusals for a limit', () => {
  it('are all counted, logged once a minute, and shown until five minutes after the last one', () => {
    const { time, log, database, counters, refusals } = setUp();
    const shown = (): unknown => database.get('runtime.problem.sql.limit_pool')?.value;
    for (let second = 0; second < 90; second++) {
      time.advance(1000);
      refusals.report(POOL, 2);
    }
    assert.equal(counters.at('stats.sql.limit.pool.refusals').value, 180);
    assert.deepEqual(
      log.lines.map(({ message }) => message),
      Array(2).fill('The pool is exhausted. Raise its size.'),
    );
    time.advance(299_000);
    assert.equal(shown(), 'sql: The pool is exhausted.\nRaise its size.');
    time.advance(2000);
    assert.equal(shown(), undefined);
    refusals.report(POOL);
    assert.ok(shown());
  });

  it('make a bounded number of valid keys, whatever names a plugin gives', () => {
    const { database, refusals } = setUp();
    for (let user = 0; user < 1000; user++) refusals.report({ ...POOL, name: `${user} ü.`.repeat(100) });
    assert.equal(database.keys('runtime.problem.').length, 65);
  });
});
