import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPorts } from '@coterie/test-support';
import {
  joining,
  LEAD,
  type MemberProgram,
  MemberProject,
  onPorts,
  RINGS,
} from '@coterie/test-support/members/member-program';

describe('Programs with members on one host', function () {
  this.timeout(180_000);
  let app: MemberProject;
  beforeEach(() => void (app = new MemberProject()));
  afterEach(() => app.remove());

  async function leaderOf(programs: readonly MemberProgram[]): Promise<MemberProgram> {
    await app.until(() => programs.filter(({ leads }) => leads).length === 1, 'one leader');
    return programs.find(({ leads }) => leads)!;
  }

  it('take the free places of a list of host:port, and say for whom they wait', async () => {
    const ports = await freeUdpPorts(3);
    const members = ports.map((port) => `127.0.0.1:${port}`);
    const code = `${joining({ members })}console.log('node', member.nodeId);
      console.log(JSON.stringify(await member.health()));
      await (await CheckpointsClient.connect(member)).open('orders');
      console.log('opened', JSON.stringify(await member.health()));${LEAD}`;
    const first = app.start(code);
    await first.says(new RegExp(`waits for quorum; missing: 2 .*${ports[1]}\\), 3 .*${ports[2]}\\)`));
    await first.says(/"ready":false,"reason":"not ready: /);
    const all = [first, app.start(code), app.start(code)];
    await Promise.all(all.map((each) => each.says(/^opened/m)));
    assert.deepEqual(all.flatMap((each) => each.all(/^node (\d)$/gm)).sort(), ['1', '2', '3']);
    const leader = await leaderOf(all);
    leader.child.kill('SIGINT');
    await leader.ended();
    await leaderOf(all);
  });

  it('stay apart if their clusters have different names, also without a key', async () => {
    const members = onPorts(await freeUdpPorts(3));
    const all = ['one', 'one', 'other'].map((cluster, i) =>
      app.start(joining({ cluster, key: undefined, members, node: i + 1 }) + RINGS),
    );
    const [first, , stranger] = all as [MemberProgram, MemberProgram, MemberProgram];
    await first.says(/ring 1 2\n|ring .*3/);
    await first.says(/Node 3 is ignored: its cluster name is not "one"|ring .*3/);
    await stranger.says(/waits for quorum|ring 1/);
    await stranger.says(/^ring .*\n/m);
    assert.deepEqual([...new Set(stranger.all(/^ring (.*)$/gm))], ['3']);
  });

  it('share a member among the workers of node:cluster, whichever of them is killed', async () => {
    const primary = app.start(`
      import cluster from 'node:cluster';
      if (cluster.isPrimary) for (let i = 0; i < 3; i++) cluster.fork();
      else {
        const log = (_, line) => /ready for clients/.test(line) && console.log('owner', process.pid);
        ${joining({ members: onPorts(await freeUdpPorts(1)), node: 1 }).replace('({', '({ log, ')}
        console.log('joined', member.nodeId);
        const locks = await LocksClient.connect(member);
        await locks.lead('all', async (signal) => {
          console.log('leader', process.pid);
          await new Promise((resolve) => signal.addEventListener('abort', resolve));
        });
      }`);
    const owners = (): string[] => primary.all(/^owner (\d+)$/gm);
    const leaders = (): string[] => primary.all(/^leader (\d+)$/gm);
    await app.until(() => primary.all(/^joined (1)$/gm).length === 3 && leaders().length === 1, 'all joined');
    for (const round of [1, 2]) {
      assert.equal(owners().length, round, primary.said);
      process.kill(Number(owners().at(-1)), 'SIGKILL');
      await app.until(() => owners().length > round && leaders().length > round, 'a new owner and leader');
    }
    assert.equal(leaders().at(-1), owners().at(-1));
  });

  it('are ready with all state, and can be forced on after a loss', async () => {
    const members = onPorts(await freeUdpPorts(3));
    const code = (node: number): string => `${joining({ members, node })}
      member.onDiscarded(console.log);
      process.on('SIGUSR2', () => setInterval(() => void member.force(), 500));
      console.log('joined');
      await member.ready;
      console.log('ready', (await member.health()).ready);`;
    const stays = 'setInterval(() => {}, 1000);';
    const all = [1, 2, 3].map((node) => app.start(code(node) + stays));
    await Promise.all(all.map((each) => each.says(/^ready/m)));
    for (const each of all) each.child.kill(each === all[0] ? 'SIGSTOP' : 'SIGKILL');
    // A majority without memory cannot tell this from a first start, unless it is told to wait for all.
    const patient = (node: number): string =>
      code(node).replace('"settings":{', '"settings":{"quorum":{"founding_timeout":0},');
    const [second, third] = [app.start(patient(2) + stays), app.start(patient(3))];
    await second.says(/waits/);
    await Promise.all([second.says(/joined/), third.says(/joined/)]);
    assert.doesNotMatch(second.said, /^ready/m);
    second.child.kill('SIGUSR2');
    await second.says(/^ready/m);
    // The listener does not keep a program running.
    assert.equal(await third.ended(), 0, third.said);
  });

  it('run without a run folder if none can be made, and refuse one that they were given', async () => {
    writeFileSync(join(app.folder, 'run-members'), '');
    const options = { members: onPorts(await freeUdpPorts(1)), node: 1 };
    const refused = app.start(joining({ ...options, runDir: 'run-members' }));
    assert.equal(await refused.ended(), 1);
    assert.match(refused.said, /runDir cannot be used[^]*COTERIE_E_MEMBER_OPTIONS/);
    await app.start(joining(options) + LEAD).says(/^leads$/m);
  });

  it('answer coterie status and why, and have metrics', async () => {
    const members = onPorts(await freeUdpPorts(2));
    const metrics =
      "process.on('SIGUSR2', async () => console.log(await member.metrics(), await member.health()));";
    const first = app.start(joining({ members, node: 1 }) + metrics + RINGS);
    const second = app.start(joining({ members, node: 2 }) + LEAD);
    await second.says(/^leads$/m);
    // By then it has its handler of the signal.
    await first.says(/^ring 1 2$/m);
    assert.doesNotMatch((await app.coterie('status')).said, /running here|--run-dir/);
    const { said: choices } = await app.coterie('status', '--node', '1');
    assert.equal(choices.match(/--run-dir \S+/g)?.length, 2, choices);
    assert.doesNotMatch(choices, /coterie dev/);
    first.child.kill('SIGUSR2');
    await first.says(/^coterie_\w*quorate\S* 1$[^]*ready: true/m);

    second.child.kill('SIGTERM');
    await second.ended();
    await first.says(/ring 1 2\n[^]*ring 1\n/);
    const status = await app.coterie('status', '--json');
    assert.equal(status.end, 2, status.said);
    assert.match(status.said, /"quorate": false/);
    const why = await app.coterie('why');
    assert.equal(why.end, 0, why.said);
    assert.match(why.said, /node 2.* left/i);
  });

  it('get a command only from their own project, or when no other cluster runs', async () => {
    const cli = join(app.folder, 'node_modules/@coterie/cli/bin/coterie.js');
    const coterie = async (folder: string, ...args: string[]): Promise<MemberProgram> => {
      const command = app.run('env', '-C', folder, process.execPath, cli, ...args);
      await command.ended();
      return command;
    };
    for (const name of ['shop', 'blog']) {
      mkdirSync(join(app.folder, name, 'src'), { recursive: true });
      writeFileSync(join(app.folder, name, 'package.json'), '{}');
      const start = joining({ cluster: name, members: onPorts(await freeUdpPorts(1)), node: 1 });
      writeFileSync(
        join(app.folder, name, 'src/main.mjs'),
        `import { join } from '@coterie/member';${start}console.log('up');setInterval(() => 0, 1e6);`,
      );
      await app.run('env', '-C', '/', process.execPath, join(app.folder, name, 'src/main.mjs')).says(/^up$/m);
    }
    assert.equal((await coterie('shop/src', 'db', 'set', 'app.owner', 'shop')).end, 0);
    assert.match((await coterie('shop', 'db', 'get', 'app.owner')).said, /shop/);
    const refused = await coterie('.', 'db', 'set', 'app.owner', 'nobody');
    assert.match(
      refused.said.replaceAll(/\s+/g, ' '),
      /has changed nothing.*--run-dir \S+ \("blog" of .*--run-dir \S+ \("shop" of/,
    );
    assert.match((await coterie('blog', 'db', 'get', 'app.owner')).said, /there is no key app.owner/);
    assert.match((await coterie('.', 'status')).said, /using "blog" of[^]*All is well/);
  });

  it('are not taken for running after their death, if another process has the pid by then', async () => {
    const members = onPorts(await freeUdpPorts(2));
    const [alive, dead] = [1, 2].map((node) => app.start(joining({ members, node }) + RINGS)) as [
      MemberProgram,
      MemberProgram,
    ];
    await alive.says(/^ring 1 2$/m);
    dead.child.kill('SIGKILL');
    await dead.ended();
    // As in a container that has started again, where the next process is number 1 too.
    const folders = join(app.folder, 'run-members');
    for (const name of readdirSync(folders)) {
      const file = join(folders, name, 'coteried.pid');
      if (Number(readFileSync(file, 'utf8')) === dead.child.pid) writeFileSync(file, `${alive.child.pid}\n`);
    }
    assert.match((await app.coterie('status')).said, /seen from node 1/);
    assert.equal((await app.coterie('status', '--node', '1')).said.match(/--run-dir \S+/g)?.length, 1);
  });

  it('are told the steps that work for members by the commands for daemons', async () => {
    const options = { members: onPorts(await freeUdpPorts(1)), runDir: 'own-run' };
    await app.start(joining(options) + LEAD).says(/^leads$/m);
    const restore = `${process.execPath} node_modules/@coterie/cli/bin/coterie.js cluster restore monday.backup`;
    for (const line of [restore, `COTERIE_RUN_DIR=own-run ${restore}`]) {
      const command = app.run('bash', '-c', line);
      assert.equal(await command.ended(), 1);
      assert.match(command.said, /For members, stop all .* run "coterie restore FILE FOLDER"/);
      assert.doesNotMatch(command.said, /coterie dev|no daemon listens/);
    }
    for (const args of [['invite'], ['remove', '2']]) {
      const { said } = await app.coterie('cluster', ...args, '--run-dir', 'own-run');
      assert.match(said, /For members, change the option "members"/);
    }
  });

  it('do not warn of the engines that their program has never used', async () => {
    const members = onPorts(await freeUdpPorts(3));
    const ready = "await member.ready; console.log('ready'); setInterval(() => 0, 1e6);";
    const two = [1, 2].map((node) => app.start(joining({ members, node }) + ready));
    for (const each of two) await each.says(/^ready$/m);
    for (const { said } of two) assert.doesNotMatch(said, /accepts no writes/);
  });

  it('have a doctor that needs no corosync.conf, and a backup for the standard output', async () => {
    const open = `await (await (await CheckpointsClient.connect(member)).open('t', { durable: true })).set('k', new Uint8Array(1));`;
    const options = { members: onPorts(await freeUdpPorts(1)), folder: 'state' };
    await app.start(`${joining(options)}${open}console.log('stored');`).says(/^stored$/m);
    const doctor = await app.coterie('doctor');
    assert.equal(doctor.end, 0, doctor.said);
    assert.match(doctor.said, /^ok +member$/m);

    const coterie = `${process.execPath} node_modules/@coterie/cli/bin/coterie.js`;
    const shell = async (line: string): Promise<MemberProgram> => {
      const bash = app.run('bash', '-c', `set -o pipefail; mkdir -p tmp; export TMPDIR=$PWD/tmp; ${line}`);
      await bash.ended();
      return bash;
    };
    assert.match(
      (await shell(`${coterie} backup - | ${coterie} restore - copy`)).said,
      /has the state of: checkpoints/,
    );
    for (const [line, why] of [
      [`${coterie} backup - --json`, /cannot share the standard output/],
      [`TMPDIR=/none ${coterie} backup -`, /set TMPDIR/],
      [`${coterie} backup - >/dev/full`, /incomplete: no space left on device/],
      [`${coterie} backup - | true`, /no backup: .*EPIPE/],
    ] as const) {
      const { end, said } = await shell(line);
      assert.notEqual(end, 0, line);
      assert.match(said, why);
    }
    assert.deepEqual(readdirSync(join(app.folder, 'tmp')), []);
    assert.ok(!readdirSync(app.folder).includes('-'));
  });

  it('lose the lead when their event loop is blocked for longer than stallTimeout', async () => {
    const members = onPorts(await freeUdpPorts(2));
    const hang = `process.on('SIGUSR2', async () => {
      const { readSync } = await import('node:fs');
      for (;;) try { if (readSync(0, Buffer.alloc(1)) > 0) return; } catch {}
    });`;
    const all = [1, 2].map((node) => app.start(joining({ members, node, stallTimeout: 2000 }) + hang + LEAD));
    const leader = await leaderOf(all);
    const other = all.find((each) => each !== leader)!;
    const began = performance.now();
    leader.child.kill('SIGUSR2');
    await other.says(/^leads$/m);
    assert.ok(performance.now() - began >= 1800);
    leader.child.stdin?.write('x');
    await leader.says(/^stops$/m);
    await leader.says(/COTERIE_W_MEMBER_STALL/);
    // It is a candidate again.
    await app.until(() => other.leads, 'the other one leads');
    assert.equal(leader.end, undefined);
  });
});
