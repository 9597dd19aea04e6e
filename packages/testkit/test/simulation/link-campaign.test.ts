import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import {
  decodeScript,
  exhaustiveNames,
  runCampaign,
  runNamed,
  runSchedule,
  runScript,
  type SocketTransportName,
} from '@coterie/testkit';

/** ring.campaign.test.ts and `coterie sim --transport` run others, and more. */
const SEEDS: readonly (readonly [SocketTransportName, number, number])[] = [
  ['knet', 1000, 1003],
  ['knet', 1004, 1007],
  ['udpu', 1000, 1003],
];
/** One of so many systematic schedules is run. */
const EACH = 2000;

describe('schedules of faults over transports with sockets', function () {
  this.timeout(600_000);

  for (const [transport, from, to] of rotate(0, SEEDS)) {
    it(`leave everything as it should be over ${transport} (seeds ${from} to ${to})`, async () => {
      const accounts: (string | undefined)[] = [];
      const { figures, failures } = await runCampaign({
        transport,
        seeds: [from, to],
        onFailure: (_, account) => accounts.push(account),
      });
      assert.deepEqual(failures, [], accounts.join('\n\n'));
      assert.equal(figures.random, to - from + 1);
    });
  }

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
