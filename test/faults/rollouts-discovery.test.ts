import assert from 'node:assert/strict';
import { describeWith, rotate } from '@coterie/test-support';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { CONTAINER_NEEDS } from '@coterie/test-support/members/containers';
import { runDeploy, type Deploy } from '@coterie/test-support/members/deploys';

/** Six replicas share the processors, so the token and each turn take longer than on machines of their own. */
const SETTINGS = { totem: { token: 2000 }, quorum: { handover_timeout: 60_000 } };

type Row = readonly [Deploy['order'], Deploy['signal'], Deploy['lists'], dnsDelaySeconds: number, 1 | 2];

/** The first six have each pair of values of two columns, with the lists `all` and `ready`. */
const TABLE: readonly Row[] = [
  ['blue-green', 'SIGTERM', 'ready', 20, 2],
  ['blue-green', 'SIGKILL', 'all', 0, 1],
  ['start first', 'SIGTERM', 'all', 0, 2],
  ['start first', 'SIGKILL', 'ready', 20, 1],
  ['stop first', 'SIGTERM', 'all', 20, 1],
  ['stop first', 'SIGKILL', 'ready', 0, 2],
  ['stop first', 'SIGTERM', 'alive', 0, 2],
];

describeWith(CONTAINER_NEEDS, 'A deploy of replicas that discover each other', function () {
  this.timeout(400_000);
  before(shareCompileCache);

  for (const [order, signal, lists, late, interfaces] of [TABLE[0]!, ...rotate(0, TABLE.slice(1))]) {
    const kept = signal === 'SIGTERM' ? 'all writes and quorum' : 'all writes';
    it(`keeps ${kept}: ${order}, ${signal}, DNS lists ${lists} ${late} s late, interfaces: ${interfaces}`, async () => {
      const deploy = { order, signal, lists, dnsDelayMs: 1000 * late, interfaces };
      const { lost, lostQuorum, logs } = await runDeploy(deploy, SETTINGS);
      assert.deepEqual(lost, [], logs);
      assert.doesNotMatch(logs, /leaves out of turn/);
      // Only a killed majority costs quorum.
      assert.equal(lostQuorum, order === 'blue-green' && signal === 'SIGKILL', logs);
    });
  }
});
