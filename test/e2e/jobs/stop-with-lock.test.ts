import assert from 'node:assert/strict';
import { once } from 'node:events';
import { LocksClient } from '@coterie/engine-locks/client';
import { Deployment, HOSTS } from '@coterie/test-support/members/deployment';
import { Jobs, jobsEngine, many } from './jobs.js';

const patience = 120_000;
/** The holder never releases its lock. A second after the abort, it still writes through its member. */
const PROGRAM = `
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { LocksClient } from '@coterie/engine-locks/client';
process.on('SIGTERM', () => member.close().then(() => process.exit()));
const { signal } = await (await LocksClient.connect(member)).acquire('own');
console.log('holds the lock');
await once(signal, 'abort');
await sleep(1000);
console.log('has written', await member.use(plugin).add('', []));
await sleep(3500);
console.log('still holds');`;

for (const host of HOSTS)
  describe(`a ${host} that stops with a held lock and a job, which both ignore their signals`, function () {
    this.timeout(3 * patience);

    it('waits for both at the same time', () =>
      Deployment.of(host, jobsEngine(), { size: 1, patience, program: PROGRAM }, async (deployment) => {
        const jobs = new Jobs(deployment);
        const stuck = many(1, 'neverSettles', 0);
        await jobs.add(stuck);
        await jobs.until('start', stuck);
        await using locks = await LocksClient.connect({ runDir: deployment.runDir(1) });
        const { signal } = await locks.acquire('of another process');
        if (host === 'member')
          await deployment.until(() => deployment.log(1).includes('holds the lock'), 'the lock');
        const logAtRecall = once(signal, 'abort').then(() => deployment.log(1));
        await deployment.stop(1);
        assert.match(String(signal.reason), /its node is stopping/);
        // The order of the events shows that the waits overlap, however slow the machine is.
        assert.doesNotMatch(await logAtRecall, /still holds|was interrupted/);
        assert.match(deployment.log(1), /action work 1 was interrupted/);
        if (host === 'member') assert.match(deployment.log(1), /has written \[\][^]*still holds/);
      }));
  });
