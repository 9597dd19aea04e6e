import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ALL_VARIANTS, describeWith, program, temporaryFolder } from '@coterie/test-support';
import { Deployment, NAME } from '@coterie/test-support/members/deployment';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: false,
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
});`;

const BATCH_ROWS = 400;
/** What a node of this size has taken since 0.1.4. */
const ROWS_IN_256_MIB = 24_800;
const REJOINS = ALL_VARIANTS ? 10 : 3;
const DURABLE_SOURCE = `
import { randomBytes } from 'node:crypto';
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  commands: {
    write({ rows }, from) {
      for (let key = from; key < from + ${BATCH_ROWS}; key++) rows.set(key, '€' + randomBytes(765).toString('base64'));
    },
  },
  queries: { size: ({ rows }) => rows.size },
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

function runIn({ prefix }: MemoryCgroup, ...command: string[]): void {
  execFileSync(prefix[0]!, [...prefix.slice(1), ...command], { stdio: 'ignore' });
}

/** A copy of Node.js for node 1. A cgroup is charged for, and can drop, only the pages of a copy that it has made itself. */
class ChargedRuntime implements Disposable {
  private readonly folder = temporaryFolder('coterie-runtime-');
  private readonly file = codeOf('self').sort((a, b) => b.size - a.size)[0]!.file;
  readonly copy = join(this.folder, basename(this.file));

  constructor(private readonly cgroup: MemoryCgroup) {
    runIn(cgroup, 'cp', this.file, this.copy);
    execFileSync('sync', [this.copy]);
  }

  readonly prefix = (node: number): string[] => {
    const { file, copy } = this;
    const withCopy =
      file === process.execPath ? ['sh', '-c', 'shift; exec "$0" "$@"', copy] : ['env', `LD_PRELOAD=${copy}`];
    return node === 1 ? [...this.cgroup.prefix, ...withCopy] : [];
  };

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}

describeWith(
  [memoryCgroups, program('setpriv'), program('prlimit')],
  'A daemon when memory is short',
  function () {
    this.timeout(120_000);

    it('keeps its code in memory, while the kernel drops all else in its cgroup', async () => {
      await using cgroup = new MemoryCgroup(384);
      using runtime = new ChargedRuntime(cgroup);
      const { copy, prefix } = runtime;

      await Deployment.of('daemon', SOURCE, { prefix }, async (deployment) => {
        const missing = (): number =>
          codeOf(deployment.process(1).pid!).reduce((sum, { size, resident }) => sum + size - resident, 0);
        assert.ok(codeOf(deployment.process(1).pid!).some(({ file }) => file === copy));
        await deployment.until(
          () => missing() === 0,
          () => `all code in memory, but ${missing()} kB are not`,
        );
        assert.throws(() => runIn(cgroup, process.execPath, '-e', HOG), { signal: 'SIGKILL' });
        assert.deepEqual([missing(), cgroup.kills], [0, 1]);
        await deployment.stop(3);
        await deployment.client(1).call('put', 1);
        assert.match(await deployment.coterie(1, 'doctor'), /ok locked memory/);
      });
    });

    it(`survives ${REJOINS} rejoins when it is full, in 256 MiB that include its code`, async function () {
      this.timeout(600_000);
      await using cgroup = new MemoryCgroup(256);
      using runtime = new ChargedRuntime(cgroup);
      const options = { prefix: runtime.prefix };
      await Deployment.of('daemon', DURABLE_SOURCE, options, async (deployment) => {
        const writer = deployment.client(2);
        let rows = 0;
        const fill = async (): Promise<void> => {
          for (; ; rows += BATCH_ROWS) await writer.call('write', rows);
        };
        await assert.rejects(fill(), /for which node 1 has memory/);
        assert.ok(rows >= ROWS_IN_256_MIB, `${rows} rows`);
        await deployment.stop(1);
        const [state, outdated] = [deployment.stateDir(1), join(deployment.folder, 'outdated')];
        cpSync(state, outdated, { recursive: true });
        // No page stays the same, so in each rejoin the node holds two whole states.
        for (let from = 0; from < rows; from += BATCH_ROWS) await writer.call('write', from);
        for (let round = 1; round <= REJOINS; round++) {
          await deployment.stop(1);
          rmSync(state, { recursive: true });
          cpSync(outdated, state, { recursive: true });
          deployment.start(1, options);
          await deployment.ready(1);
          await using reader = deployment.client(1);
          assert.equal(await reader.call('size'), rows);
          assert.equal(cgroup.kills, 0, `in rejoin ${round}`);
        }
        assert.match(await deployment.coterie(1, 'doctor'), /ok locked memory/);
      });
    });

    it('runs without the privilege to lock it, and the doctor says so', async () => {
      const prefix = (): string[] => ['prlimit', '--memlock=65536', 'setpriv', '--bounding-set=-ipc_lock'];
      await Deployment.of('daemon', SOURCE, { prefix, size: 1 }, async (deployment) => {
        await deployment.client(1).call('put', 1);
        assert.match(
          await deployment.coterie(1, 'doctor'),
          /warning locked memory: .*ENOMEM.*LimitMEMLOCK=infinity/,
        );
      });
    });
  },
);
