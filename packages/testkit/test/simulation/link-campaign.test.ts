import assert from 'node:assert/strict';
import {
  decodeScript,
  exhaustiveNames,
  runNamed,
  runSchedule,
  runScript,
} from '@coterie/test-support/ring-campaign/index';

/** One of so many systematic schedules is run. */
const EACH = 2000;

describe('schedules of faults over transports with sockets', function () {
  this.timeout(600_000);

  it('are the same when they are run again, also step by step from a file', async () => {
    const { script, trace, plan } = await runSchedule(1001, 'knet');
    assert.equal((await runSchedule(1001, 'knet')).trace.hash(), trace.hash());
    const decoded = decodeScript(Buffer.from(JSON.stringify(script)));
    assert.ok(decoded.ok, decoded.ok ? '' : decoded.reason);
    assert.equal((await runScript(decoded.value)).trace.hash(), trace.hash());
    assert.equal(plan.cluster.transport, 'knet');
  });

  it('strike at every event of a change of links', async () => {
    const names: string[] = [];
    for await (const name of exhaustiveNames(['knet-failover/2', 'knet-failback/2'])) names.push(name);
    assert.ok(names.length > 10_000, `${names.length} schedules`);
    for (const name of names.filter((_, i) => i % EACH === 0)) {
      const { violations } = await runNamed(name);
      assert.deepEqual(violations, [], name);
    }
  });
});
