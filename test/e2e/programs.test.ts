import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CfgClient } from '@coterie/engine-cfg/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { programsIn } from '@coterie/test-support/manual/program-page';
import { RunningProgram } from '@coterie/test-support/members/running-program';

const PATIENCE = 30_000;
const NODES = [1, 2, 3];
/** TypeScript programs without type annotations, which also have to run as JavaScript. */
const both = ['forget', 'majority', 'verbose', 'invoices', 'sessions', 'backup'];

describeWith([program('setpriv')], 'the programs for the built-in services', function () {
  this.timeout(120_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-programs-'));
  const programs: RunningProgram[] = [];
  let cluster: Cluster;
  let failed = false;

  before(async () => {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(ROOT, join(folder, 'node_modules/coterie'));
    for (const name of ['@types', 'typescript'])
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
    const typed = programsIn('ts');
    for (const [name, text] of [...typed, ...programsIn('js')]) writeFileSync(join(folder, name), text);
    for (const name of both) writeFileSync(join(folder, `${name}.mjs`), typed.get(`${name}.ts`)!);
    const compilerOptions = {
      target: 'ES2022',
      lib: ['ES2023', 'ESNext.Disposable'],
      module: 'NodeNext',
      strict: true,
      noUncheckedIndexedAccess: true,
      types: ['node'],
      skipLibCheck: true,
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
    execFileSync(process.execPath, ['node_modules/typescript/bin/tsc'], { cwd: folder, stdio: 'inherit' });
    cluster = await startRing({ nodes: NODES.length, token: 1000 });
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
    for (const each of programs.splice(0)) each.kill();
  });

  after(async () => {
    rmSync(folder, { recursive: true, force: true });
    await endRing(cluster, failed);
  });

  /** Starts a program of the page with the daemon of a node. */
  function start(file: string, node: number, ...args: string[]): RunningProgram {
    const started = new RunningProgram(join(folder, file), args, {
      COTERIE_RUN_DIR: cluster.node(node).runDir,
    });
    programs.push(started);
    return started;
  }

  /** Starts the program as JavaScript on node 1, and compiled from TypeScript on node 2. */
  function startBoth(name: string, ...args: string[]): readonly RunningProgram[] {
    return [start(`${name}.mjs`, 1, ...args), start(`${name}.js`, 2, ...args)];
  }

  /** Waits until the daemon has answered the only request of a program, which is to track shutdowns. */
  async function tracks(node: number, pid: number): Promise<void> {
    await using stats = await ConfdbClient.connect({ runDir: cluster.node(node).runDir, map: 'stats' });
    await untilNone(
      async () => {
        const seen: string[] = [];
        for await (const { key, value } of stats.iterate('stats.ipcs.service1.')) {
          if (
            key.startsWith(`stats.ipcs.service1.${pid}.`) &&
            key.endsWith('.responses') &&
            value.value !== 0n
          )
            return undefined;
          seen.push(`${key}=${value.value}`);
        }
        return `there is ${seen.join(' ')}`;
      },
      `the request of process ${pid}`,
      PATIENCE,
    );
  }

  it('has programs for CommonJS and with types that print the votes', async () => {
    for (const file of ['votes.js', 'votes.cjs']) {
      const votes = start(file, 1);
      assert.equal(await votes.ended(), 0);
      assert.deepEqual(votes.lines(/./), ['3 votes are here, 2 are needed']);
    }
  });

  it('cpg: every copy drops an entry that another copy has changed', async () => {
    const copies = startBoth('forget');
    for (const copy of copies) await copy.says(/^2 programs share the cache$/);
    const third = start('forget.mjs', 3, 'ann');
    for (const copy of [...copies, third]) await copy.says(/^node 3 has changed ann; still cached: bob$/);
  });

  it('confdb: all copies see the switch change', async () => {
    const copies = startBoth('verbose');
    for (const copy of copies) await copy.says(/^verbose is off$/);
    const third = start('verbose.mjs', 3, 'on');
    await third.says(/^verbose is on$/);
    for (const copy of copies) await copy.says(/^now it is on$/);
  });

  it('locks: the programs print with growing numbers, and another one leads when the leader is killed', async () => {
    const programs = startBoth('invoices');
    const numbers = programs.map(async (each) => {
      await each.says(/^the number of this job is \d+$/);
      return BigInt(
        each
          .lines(/^the number/)[0]!
          .split(' ')
          .at(-1)!,
      );
    });
    const [one, two] = await Promise.all(numbers);
    assert.notEqual(one, two);
    const follows = (each: RunningProgram) => each.lines(/^node \d keeps the accounts$/).at(-1);
    await untilNone(() => (programs.every(follows) ? undefined : 'is not there'), 'a leader', PATIENCE);
    const first = follows(programs[0]!) === 'node 1 keeps the accounts' ? 0 : 1;
    await programs[first]!.says(/^this program keeps the accounts$/);
    programs[first]!.kill();
    await programs[1 - first]!.says(/^this program keeps the accounts$/);
  });

  it('checkpoints: all copies see who is there, and who comes', async () => {
    const ann = start('sessions.mjs', 3, 'ann');
    await ann.says(/^ann is logged in on node 3$/);
    const copies = startBoth('sessions');
    for (const copy of copies) await copy.says(/^ann is logged in on node 3$/);
    start('sessions.mjs', 2, 'bob');
    for (const copy of [ann, ...copies]) await copy.says(/^bob is logged in on node 2$/);
  });

  it('cfg: the node does not shut down while the backup runs', async () => {
    for (const [i, backup] of startBoth('backup').entries()) {
      await backup.says(/^the backup runs$/);
      await tracks(i + 1, backup.pid);
      await using cfg = await CfgClient.connect({ runDir: cluster.node(i + 1).runDir });
      await assert.rejects(
        cfg.shutdown(),
        (error) => error instanceof ServiceError && error.csError === CsError.BUSY,
      );
      await backup.says(/^request to shut down: refused$/);
    }
    const short = start('backup.mjs', 3, '0.1');
    assert.equal(await short.ended(), 0);
    assert.deepEqual(short.lines(/./), ['the backup runs', 'the backup is complete']);
  });

  it('quorum: the program works only in the majority, and continues with a restarted daemon', async () => {
    const copies = startBoth('majority');
    for (const copy of copies) await copy.says(/^work: this node sees nodes 1 2 3$/);
    await cluster.node(3).kill();
    for (const copy of copies) await copy.says(/^work: this node sees nodes 1 2$/);
    await cluster.node(2).kill();
    await copies[0]!.says(/^pause: this node sees nodes 1$/);
    await copies[1]!.says(/^pause: the daemon has stopped \(COTERIE_E_CLIENT_LOST\)$/);
    await cluster.start(2, 3);
    await cluster.agree(NODES, PATIENCE);
    for (const copy of copies) await copy.says(/^work: this node sees nodes 1 2 3$/, 2);
  });
});
