import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeWith, isAlive, killAll, launch, ROOT, rotate } from '@coterie/test-support';
import { Deployment, HOSTS } from '@coterie/test-support/members/deployment';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';
import { Jobs, jobsEngine, many } from './jobs.js';

const patience = 120_000;
/** A job of this length outlasts its test on any machine. */
const NEVER_MS = 3_000_000;

for (const host of rotate(1, HOSTS))
  describeWith([memoryCgroups], `jobs behind one that computes, on a ${host} with 512 MiB`, () => {
    const mails = many(5, 'ignores', 0, 'other');

    /** Occupies the first process of the node, lets `fill` use the memory of the container, and schedules the mails. */
    async function scheduleMails(deployment: Deployment, fill: () => Promise<void>): Promise<Jobs> {
      const jobs = new Jobs(deployment);
      const long = many(1, 'blocksAndStores', NEVER_MS);
      await jobs.add(long);
      await jobs.until('cleanUp', long);
      // A node notices only after a moment that a process is busy, and would give it a mail until then.
      await sleep(3000);
      await fill();
      await jobs.add(mails);
      return jobs;
    }

    /** Waits until the mails have completed beside the long job, and not because its process was ended. */
    async function assertFurtherProcess(deployment: Deployment, jobs: Jobs): Promise<void> {
      await jobs.until('complete', mails);
      assert.ok(
        isAlive(jobs.events('start')[0]!.pid),
        'the mails have waited for the end of the first process',
      );
      await deployment.status(1, /All is well\./);
    }

    it('get a further process although the page cache has filled the container', async () => {
      await using cgroup = new MemoryCgroup(512);
      const options = { size: 1, patience, prefix: () => cgroup.prefix };
      await Deployment.of(host, jobsEngine(), options, async (deployment) => {
        // Unlike the folder for temporary files, this one is never a tmpfs.
        const file = join('/var/tmp', `coterie-page-cache-${process.pid}`);
        // A busy machine drops the cache by itself, so the reader keeps it full.
        const script = 'truncate -s 450M "$0" && while cat "$0" > /dev/null; do echo cached; sleep 0.5; done';
        const log = join(deployment.folder, 'reader.log');
        const readers: ReturnType<typeof launch>[] = [];
        try {
          const jobs = await scheduleMails(deployment, async () => {
            readers.push(launch([...cgroup.prefix, 'sh', '-c', script, file], { cwd: ROOT, log }));
            await deployment.until(() => readFileSync(log, 'utf8').includes('cached'), 'the page cache');
          });
          await assertFurtherProcess(deployment, jobs);
          assert.equal(cgroup.kills, 0);
        } finally {
          await killAll(readers);
          rmSync(file, { force: true });
        }
      });
    }).timeout(3 * patience);

    it('wait while a neighbour has filled the parent cgroup, and the status says so', async () => {
      await using cgroup = new MemoryCgroup(512, true);
      const options = { size: 1, patience, prefix: () => cgroup.prefix };
      await Deployment.of(host, jobsEngine(), options, async (deployment) => {
        const neighbours: ReturnType<typeof launch>[] = [];
        const jobs = await scheduleMails(deployment, async () => {
          const program = `
            import { availableMemory } from '@coterie/sdk/host';
            globalThis.used = Buffer.alloc(availableMemory() - 80 * 2 ** 20, 1);
            setInterval(() => undefined, 1000);
            console.log('full');`;
          const log = join(deployment.folder, 'neighbour.log');
          const command = [...cgroup.prefix, process.execPath, '--input-type=module', '-e', program];
          neighbours.push(launch(command, { cwd: ROOT, log }));
          await deployment.until(() => readFileSync(log, 'utf8').includes('full'), 'the neighbour');
        });
        try {
          await deployment.status(1, /node 1 has too little free memory to start a further process/);
          assert.deepEqual(jobs.events('complete'), []);
        } finally {
          await killAll(neighbours);
        }
        await assertFurtherProcess(deployment, jobs);
        assert.equal(cgroup.kills, 0);
      });
    }).timeout(3 * patience);
  });
