import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Policy, describeWith, isAlive, root, schedulingPolicies, until } from '@coterie/test-support';
import { Coterie } from '../coterie.js';
import { Project } from '../project.js';

const GONE = 15_000;
const BRIEF = ['dev', '--nodes', '1', '--no-demo', '--exit-after-demo'];

describe('coterie dev', function () {
  this.timeout(120_000);
  let project: Project;

  beforeEach(() => (project = new Project()));
  afterEach(() => project.remove());

  it('shows a ring, a group with one order and the loss of a node, and cleans up', async () => {
    const dev = new Coterie(['dev', '--exit-after-demo'], project.folder);
    await dev.says(/the same order everywhere/);
    const runs = project.runs() ?? '';
    const daemons = project.daemons();
    assert.equal(await dev.code(), 0, dev.out + dev.err);
    for (const pattern of [
      /The ring forms\n {2}node 1 sees ring 1\.[0-9a-f]+ of 1 2 3, quorate/,
      /node 3 received( +[123]\.[123]){9}\n/,
      /Node 3 is killed \(SIGKILL\)\n {2}node 1 sees ring 1\.[0-9a-f]+ of 1 2, quorate/,
      /Node 3 starts again, process \d+\n {2}node 1 sees ring 1\.[0-9a-f]+ of 1 2 3, quorate/,
      /its member is in the group again/,
    ]) {
      assert.match(dev.out, pattern);
    }
    assert.equal(dev.err, '');
    assert(!dev.out.includes('\u001b'), 'no colours without a terminal');
    assert.deepEqual(daemons.filter(isAlive), []);
    assert(!existsSync(runs));
    assert.equal(project.runs(), undefined);
  });

  it('says why a node does not start, and exits without waiting for the ring', async () => {
    const dev = new Coterie(['dev', '--nodes', '2', '--transport', 'missing'], project.folder);
    await until(
      () => dev.err.includes('COTERIE_E_DEV_NODE'),
      () => dev.out + dev.err,
      60_000,
    );
    await until(() => dev.child.exitCode === 1, 'the exit', 20_000);
    assert.match(dev.err, /ends with[^]*missing/);
  });

  it('reports the end of its first node once and then what the next node sees, and ends at SIGTERM with its daemons', async () => {
    const dev = new Coterie(['dev', '--nodes', '2', '--no-demo'], project.folder);
    await dev.says(/stays up/);
    const daemons = project.daemons();
    assert.equal(daemons.filter(isAlive).length, 2);
    process.kill(daemons[0]!, 'SIGKILL');
    await dev.says(/node 2 sees ring 2\.[0-9a-f]+ of 2, not quorate/);
    assert.equal(dev.out.match(/node 1 is not responding/g)?.length, 1, dev.out);
    dev.child.kill('SIGTERM');
    assert.equal(await dev.code(), 0, dev.err);
    assert.deepEqual(daemons.filter(isAlive), []);
    assert.equal(project.runs(), undefined);
  });

  it("runs the project's programs only with --sam, reads relative files, and lets the programs end", async () => {
    const file = (name: string): string => join(project.folder, name);
    const events = (): string[] => readFileSync(file('events'), 'utf8').split('\n').slice(0, -1).sort();
    writeFileSync(file('events'), '');
    writeFileSync(file('command'), 'exec sh program.sh one');
    // It needs longer to end than a daemon without programs gets.
    writeFileSync(
      file('program.sh'),
      `trap 'trap "" TERM; sleep \${2-0}; echo ended $1 >>events; exit' TERM; echo $1 >>events; sleep 600 & wait`,
    );
    writeFileSync(
      file('corosync.conf'),
      `sam {
        process {
          name: one
          command_file: command
          singleton: yes
        }
        process {
          name: each
          command: exec sh program.sh each 5
          kill_timeout: 60000
          on_daemon_stop: keep
        }
      }`,
    );
    assert.equal(await new Coterie(BRIEF, project.folder).code(), 0);
    assert.deepEqual(events(), []);
    const dev = new Coterie(['dev', '--nodes', '2', '--no-demo', '--sam'], project.folder);
    try {
      await until(
        () => events().length >= 3,
        () => dev.out + dev.err,
        60_000,
      );
      assert.deepEqual(events(), ['each', 'each', 'one']);
    } finally {
      dev.child.kill('SIGINT');
    }
    assert.equal(await dev.code(), 0, dev.err);
    assert.equal(events().filter((event) => event === 'ended each').length, 2);
  });

  it('ends its daemons even if it is killed', async () => {
    const dev = new Coterie(['dev', '--nodes', '2', '--no-demo'], project.folder);
    await dev.says(/stays up/);
    const daemons = project.daemons();
    const runs = project.runs() ?? '';
    assert(existsSync(runs));
    dev.child.kill('SIGKILL');
    await dev.code();
    await until(() => daemons.every((pid) => !isAlive(pid)), 'the end of the daemons', GONE);
    assert(!existsSync(runs));
    const next = new Coterie(BRIEF, project.folder);
    assert.equal(await next.code(), 0, next.err);
  });

  describeWith([root], 'as root', () => {
    it('starts no real-time threads, which together could starve the machine', async () => {
      const dev = new Coterie(['dev', '--nodes', '2', '--no-demo'], project.folder);
      await dev.says(/stays up/);
      const policies = project.daemons().flatMap(schedulingPolicies);
      dev.child.kill('SIGTERM');
      assert.equal(await dev.code(), 0, dev.err);
      assert.deepEqual([...new Set(policies)], [Policy.other]);
    });
  });
});
