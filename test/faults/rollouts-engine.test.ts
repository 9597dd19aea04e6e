import assert from 'node:assert/strict';
import { describeWith, oneIn } from '@coterie/test-support';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { CONTAINER_NEEDS } from '@coterie/test-support/members/containers';
import { runDeploy, type Deploy } from '@coterie/test-support/members/deploys';
import { releasedProject } from '@coterie/test-support/projects/released';

/** Six replicas share the processors, so the token and each turn take longer than on machines of their own. */
const SETTINGS = { totem: { token: 2000 }, quorum: { handover_timeout: 60_000 } };
const USUAL = {
  order: 'start first',
  signal: 'SIGTERM',
  lists: 'all',
  dnsDelayMs: 0,
  interfaces: 1,
} as const;

/** With `true` if the old replicas run the previous release. */
const TABLE: Readonly<Record<string, readonly [Partial<Deploy>, boolean?]>> = {
  'start first': [{}],
  'blue-green from the previous release': [{ order: 'blue-green' }, true],
  'blue-green, and the old voters are killed': [{ order: 'blue-green', signal: 'SIGKILL' }],
  'after an aborted attempt': [{ attempt: 'aborted' }],
  'after a canary has died': [{ attempt: 'killed' }],
  'while a canary with an older state returns': [{ attempt: 'cut off' }],
};

describeWith(
  CONTAINER_NEEDS,
  'A deploy that adds an engine to replicas that discover each other',
  function () {
    this.timeout(600_000);
    before(shareCompileCache);

    for (const [title, [row, isUpgrade]] of oneIn(3, Object.entries(TABLE)))
      it(`ends, keeps all writes, and gives no lock two holders: ${title}`, async () => {
        const from = isUpgrade && { from: await releasedProject() };
        const deploy = { ...USUAL, ...row, ...from, features: { added: true, locks: true } };
        const { lost, lockGapsMs, logs } = await runDeploy(deploy, SETTINGS);
        assert.deepEqual(lost, [], logs);
        assert.ok(lockGapsMs.length > 0 && Math.min(...lockGapsMs) > 0, `${lockGapsMs.join(' ')}\n${logs}`);
        const hasLoggedLoss = /the only copy of .*COTERIE_W_STATE_LOST/.test(logs);
        assert.equal(hasLoggedLoss, row.attempt !== undefined, logs);
      });
  },
);
