import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive, rotate, temporaryFolder } from '@coterie/test-support';
import { Deployment, HOSTS } from '@coterie/test-support/members/deployment';
import { Jobs, jobsEngine, many, type Kind } from './jobs.js';

const patience = 120_000;

async function resultOf(deployment: Deployment, kind: Kind): Promise<unknown> {
  const jobs = new Jobs(deployment);
  await jobs.add(many(1, kind, 0));
  await jobs.settled();
  return jobs.events('complete').at(-1)!.result;
}

for (const host of rotate(0, HOSTS))
  describe(`the process of actions on ${host}s`, function () {
    this.timeout(3 * patience);

    it('lets a library end its own child processes when the node stops, and not before', () =>
      Deployment.of(host, jobsEngine(), { size: 1, patience }, async (deployment) => {
        const pid = (await resultOf(deployment, 'launches')) as number;
        try {
          assert.ok(isAlive(pid));
          await deployment.stop(1);
          await deployment.until(() => !isAlive(pid), 'the end of the program');
        } finally {
          if (isAlive(pid)) process.kill(pid);
        }
      }));

    it("inherits the harmless flags of Node.js, lacks the service manager's variables, and tracks no promises", () => {
      const folder = temporaryFolder('coterie-jobs-');
      const file = join(folder, 'environment');
      writeFileSync(
        file,
        `OF_PROGRAM=yes\nNOTIFY_SOCKET=${folder}/notify\nWATCHDOG_USEC=60000000\nWATCHDOG_PID=1\n`,
      );
      const harmless = [
        '--tls-min-v1.3',
        '--dns-result-order',
        'ipv4first',
        '--use-env-proxy',
        '--openssl-legacy-provider',
      ];
      const harmful = [
        '--inspect-port',
        '0',
        '--env-file',
        file,
        '--title=node',
        '--abort_on_uncaught_exception',
      ];
      const flags = [...harmful, ...harmless];
      return Deployment.of(host, jobsEngine(), { size: 1, patience, flags }, async (deployment) => {
        assert.deepEqual(await resultOf(deployment, 'describes'), {
          execArgv: harmless,
          env: { OF_PROGRAM: 'yes' },
          tls: 'TLSv1.3',
          dns: 'ipv4first',
          // Async hooks would more than double the CPU time of a job that awaits often, as `for await` does.
          tracksPromises: false,
        });
      });
    });
  });
