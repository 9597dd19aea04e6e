import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describeWith, program, temporaryFolder, until } from '@coterie/test-support';
import { Deployment, NAME } from '@coterie/test-support/members/deployment';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
});`;

/** Takes all memory of its cgroup, until the kernel kills it. */
const HOG = `require('node:fs').writeFileSync('/proc/self/oom_score_adj', '1000');
for (const held = []; ; ) held.push(Buffer.alloc(1 << 20, 1));`;

/** Returns for each file with code the kB of it that the process has mapped, and has in memory. */
function codeOf(pid: number | 'self'): { file: string; size: number; resident: number }[] {
  const mappings = readFileSync(`/proc/${pid}/smaps`, 'utf8').matchAll(
    /^\S+ r-xp \S+ \S+ \d+ +(\/.*)\nSize: +(\d+)[^]*?^Rss: +(\d+)/gm,
  );
  return Array.from(mappings, ([, file, size, resident]) => ({
    file: file!,
    size: +size!,
    resident: +resident!,
  }));
}

describeWith(
  [memoryCgroups, program('setpriv'), program('prlimit')],
  'A daemon when memory is short',
  function () {
    this.timeout(120_000);

    it('keeps its code in memory, while the kernel drops all else in its cgroup', async () => {
      await using cgroup = new MemoryCgroup(384);
      const inCgroup = (...command: string[]): unknown =>
        execFileSync(cgroup.prefix[0]!, [...cgroup.prefix.slice(1), ...command], { stdio: 'ignore' });
      // The cgroup can drop only the pages of a copy that it has made itself.
      const [runtime] = codeOf('self').sort((a, b) => b.size - a.size);
      const folder = temporaryFolder('coterie-runtime-');
      const copy = join(folder, basename(runtime!.file));
      inCgroup('cp', runtime!.file, copy);
      execFileSync('sync', [copy]);
      const withCopy =
        runtime!.file === process.execPath
          ? ['sh', '-c', 'shift; exec "$0" "$@"', copy]
          : ['env', `LD_PRELOAD=${copy}`];
      const prefix = (node: number): string[] => (node === 1 ? [...cgroup.prefix, ...withCopy] : []);

      await Deployment.of(
        'daemon',
        SOURCE,
        async (deployment) => {
          const missing = (): number =>
            codeOf(deployment.process(1).pid!).reduce((sum, { size, resident }) => sum + size - resident, 0);
          assert.ok(codeOf(deployment.process(1).pid!).some(({ file }) => file === copy));
          await until(
            () => missing() === 0,
            () => `all code in memory, but ${missing()} kB are not`,
          );
          assert.throws(() => inCgroup(process.execPath, '-e', HOG), { signal: 'SIGKILL' });
          assert.deepEqual([missing(), cgroup.kills], [0, 1]);
          await deployment.stop(3);
          await deployment.client(1).call('put', 1);
          assert.match(await deployment.coterie(1, 'doctor'), /ok locked memory/);
        },
        { prefix },
      );
      rmSync(folder, { recursive: true });
    });

    it('runs without the privilege to lock it, and the doctor says so', async () => {
      const prefix = (): string[] => ['prlimit', '--memlock=65536', 'setpriv', '--bounding-set=-ipc_lock'];
      await Deployment.of(
        'daemon',
        SOURCE,
        async (deployment) => {
          await deployment.client(1).call('put', 1);
          assert.match(
            await deployment.coterie(1, 'doctor'),
            /warning locked memory: .*ENOMEM.*LimitMEMLOCK=infinity/,
          );
        },
        { prefix },
      );
    });
  },
);
