import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isAlive, killSilently, until } from '@coterie/test-support';
import { Coterie } from '../coterie.js';
import { Project } from '../project.js';

const GONE = 15_000;
/** A program that objects when the daemon is asked to shut down. */
const OBJECTION = `
  Promise.all([import('@coterie/sdk'), import('@coterie/sdk/client')]).then(async ([sdk, { connect }]) => {
    const [CFG, TRACK, REPLY, QUESTION] = [1, 10, 4, 10];
    const cfg = await connect({ service: CFG });
    const word = sdk.struct({ number: sdk.slot(sdk.u32) });
    cfg.on(QUESTION, sdk.rest, () => void cfg.call(REPLY, word, { number: 0 }, sdk.empty));
    await cfg.call(TRACK, word, { number: 0 }, sdk.empty);
    console.log('tracking');
  });`;

describe('The commands on a development cluster', function () {
  this.timeout(120_000);
  let project: Project;
  let dev: Coterie;

  /** Repeats a request that fails because the ring changes, which happens on a busy machine. */
  async function coterie(...args: string[]): Promise<Coterie & { exit: number | null }> {
    for (let tries = 1; ; tries++) {
      const run = new Coterie(args, project.folder);
      const exit = await run.code();
      const again = exit !== 0 && (run.out + run.err).includes('CS_ERR_TRY_AGAIN');
      if (!again || tries === 5) return Object.assign(run, { exit });
    }
  }

  before(async () => {
    project = new Project();
    dev = new Coterie(['dev', '--nodes', '3', '--no-demo'], project.folder);
    await dev.says(/stays up/);
  });

  after(async () => {
    dev.child.kill('SIGTERM');
    // A failed test may have left the command stopped.
    dev.child.kill('SIGCONT');
    await dev.code();
    project.remove();
  });

  it('status: a cluster without problems', async () => {
    const { out, exit } = await coterie('status', '--node', '2');
    assert.match(out, /^All is well\./);
    assert.match(out, /of cluster dev: 3 of 3 nodes, seen from node 2 over udpu/);
    assert.match(out, /Quorum yes: 3 of 3 votes, 2 needed/);
    assert.equal(exit, 0);
  });

  it('status --json: a cluster without problems', async () => {
    const { out } = await coterie('status', '--json');
    const status = JSON.parse(out) as {
      quorate: boolean;
      nodes: { member: boolean }[];
      links: { up: boolean; peer?: number }[];
      findings: unknown[];
    };
    assert.equal(status.quorate, true);
    assert.ok(status.links.some(({ up, peer }) => up && peer === undefined));
    assert.deepEqual(
      status.nodes.map(({ member }) => member),
      [true, true, true],
    );
    assert.deepEqual(status.findings, []);
  });

  it('quorum status and nodes', async () => {
    const status = await coterie('quorum', 'status');
    assert.match(status.out, /quorate +yes\n/);
    assert.match(status.out, /votes +3 of 3, 2 needed/);
    const nodes = await coterie('quorum', 'nodes', '--json');
    assert.deepEqual(
      (JSON.parse(nodes.out) as { nodes: unknown }).nodes,
      [1, 2, 3].map((nodeId) => ({ nodeId, name: `node-${nodeId}`, votes: 1, state: 'member' })),
    );
  });

  it('quorum explain and expected', async () => {
    const why = await coterie('quorum', 'explain');
    assert.equal(why.exit, 0, why.err);
    assert.match(why.out, /^Quorate: 3 of 3 votes, quorum is 2\.\n.*:\n {2}nodes \d and \d leave\n/);
    const { changes } = JSON.parse((await coterie('quorum', 'explain', '--json')).out) as {
      changes: unknown[];
    };
    assert.equal(changes.length, 1);
    const refused = await coterie('quorum', 'expected', '2');
    assert.equal(refused.exit, 1);
    assert.match(
      refused.err,
      /^COTERIE_E_CLIENT_REQUEST: the members of the ring have more votes .*\(CS_ERR_INVALID_PARAM\)$/m,
    );
    assert.equal((await coterie('quorum', 'expected', '3')).exit, 0);
  });

  it('exec: the program finds the daemon of the node, and decides the exit code', async () => {
    const tell = 'console.log(process.env.COTERIE_RUN_DIR); process.exit(7)';
    const { out, exit } = await coterie('exec', '--node', '2', '--', process.execPath, '-e', tell);
    assert.equal(exit, 7);
    assert.equal(out, `${join(project.runs() ?? '', '2')}\n`);
    const order = 'console.log(...process.argv.slice(1))';
    const same = await coterie('exec', '--node', '2', '--', process.execPath, '-e', order, 'b', '2', 'b');
    assert.equal(same.out, 'b 2 b\n');
    const none = await coterie('exec', '--node', '2', '--', join(project.folder, 'none'));
    assert.equal(none.exit, 127);
    assert.match(none.err, /^COTERIE_E_USAGE: cannot run .*none/);
    const unfit = await coterie('exec', '--', join(project.folder, 'package.json'));
    assert.equal(unfit.exit, 126);
  });

  it('plugins --installed: the plugins, and the problems of a broken project', async () => {
    const { out, exit } = await coterie('plugins', '--installed');
    assert.equal(exit, 0, out);
    assert.match(out, /^quorum +engine +\S+ +@coterie\/engine-quorum +1 +quorum\n[^]*^quorum@1 +quorum\b/m);
    const broken = join(project.folder, 'broken');
    mkdirSync(join(broken, 'node_modules/odd'), { recursive: true });
    writeFileSync(join(broken, 'package.json'), '{"dependencies":{"odd":"*","gone":"*"}}');
    writeFileSync(join(broken, 'node_modules/odd/package.json'), '{"coterie":{"manifest":9}}');
    const refused = await coterie('plugins', '--installed', '--project', broken);
    assert.equal(refused.exit, 1);
    assert.match(refused.out, /error: gone: .* \[COTERIE_E_PLUGIN_NOT_INSTALLED\]\n {2}Run "npm install"/);
    assert.match(refused.out, /error: odd: .* \[COTERIE_E_MANIFEST_VERSION\]\n {2}Install/);
  });

  it('plugins', async () => {
    const { plugins } = JSON.parse((await coterie('plugins', '--json')).out) as {
      plugins: { name: string }[];
    };
    const names = plugins.map(({ name }) => name).sort();
    for (const name of ['confdb', 'cpg', 'quorum', 'udp'])
      assert(names.includes(name), `${name} in ${names.join()}`);
  });

  it('cpg and groups: a message reaches a member on another node', async () => {
    const listener = new Coterie(['cpg', 'listen', 'chat', '--node', '3'], project.folder);
    await listener.says(/members: 3:/);
    // Node 1 may hear of the member later than node 3.
    await until(
      async () => {
        const { groups } = JSON.parse((await coterie('groups', '--json')).out) as { groups: unknown };
        const members = [{ nodeId: 3, pid: listener.child.pid }];
        return isDeepStrictEqual(groups, [{ name: 'chat', members }]);
      },
      'the member, seen from node 1',
      GONE,
    );
    assert.equal((await coterie('cpg', 'send', 'chat', 'hello there', '--node', '1')).exit, 0);
    await listener.says(/^1:\d+ {2}hello there$/m);
    await listener.says(/1:\d+ left \(leave\)/);
    listener.child.kill('SIGINT');
    assert.equal(await listener.code(), 0, listener.err);
  });

  it('cpg send: two megabytes of standard input arrive byte for byte', async () => {
    const listener = new Coterie(['cpg', 'listen', 'input', '--json'], project.folder);
    await listener.says(/"type":"ring","ring":"1\.[0-9a-f]+"/);
    const input = `${'x'.repeat(2_000_000)}\n`;
    const send = new Coterie(['cpg', 'send', 'input', '--node', '2'], project.folder, input);
    assert.equal(await send.code(), 0, send.err);
    await listener.says(/"reason":"leave"/);
    listener.child.kill('SIGINT');
    assert.equal(await listener.code(), 0, listener.err);
    const events = listener.out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as { data?: string });
    assert.deepEqual(
      events.filter(({ data }) => data !== undefined).map(({ data }) => data === input),
      [true],
    );
  });

  it('sam run, list and stop', async () => {
    const script = 'echo up $COTERIE_SAM_INSTANCE; [ $COTERIE_SAM_INSTANCE -gt 1 ] && sleep 60; exit 3';
    const options = ['--name', 'sleeper', '--backoff', '10'];
    const run = new Coterie(['sam', 'run', ...options, '--', 'sh', '-c', script], project.folder);
    await run.says(/up 1\nup 2\n/);
    await until(() => /it exited with code 3; restarting in 10 ms/.test(run.err), 'the restart', GONE);
    let pid = 0;
    await until(
      async () => {
        const { programs } = JSON.parse((await coterie('sam', 'list', '--json')).out) as {
          programs: { id: string; name: string; state: string; pid: number; restarts: number }[];
        };
        const [only] = programs;
        pid = only?.pid ?? 0;
        return only?.id === `${run.child.pid}` && only.name === 'sleeper' && only.restarts === 1 && pid > 0;
      },
      'the program in the list',
      GONE,
    );
    const list = await coterie('sam', 'list');
    assert.match(list.out, /^id +name +state +pid +restarts +policy +supervisor/);
    assert.match(
      list.out,
      new RegExp(`^${run.child.pid} +sleeper +running +${pid} +1 +restart +client$`, 'm'),
    );
    const stop = await coterie('sam', 'stop', `${run.child.pid}`);
    assert.equal(stop.exit, 0, stop.err);
    assert.equal(isAlive(pid), false);
    assert.equal(await run.code(), 1);
    assert.match((await coterie('sam', 'list')).out, /There are no supervised programs/);
    const again = await coterie('sam', 'stop', `${run.child.pid}`);
    assert.match(
      again.err,
      /^COTERIE_E_CLIENT_REQUEST: there is no supervised program \d+.*CS_ERR_NOT_EXIST/,
    );
    const start = await coterie('sam', 'start', 'nobody');
    assert.match(start.err, /^COTERIE_E_CLIENT_REQUEST: the configuration .* no supervised program nobody/);
  });

  it('sam run: the command ends with its program, and the program with the command', async () => {
    const done = await coterie('sam', 'run', '--no-record', '--policy', 'quit', '--', 'sh', '-c', 'exit 4');
    assert.equal(done.exit, 4);
    const none = await coterie('sam', 'run', '--no-record', '--policy', 'quit', '--', 'nosuch');
    assert.equal(none.exit, 127);
    const script = 'echo up $$; sleep 60';
    const run = new Coterie(['sam', 'run', '--', 'sh', '-c', script], project.folder);
    await run.says(/up \d+/);
    const pid = Number(/up (\d+)/.exec(run.out)?.[1]);
    run.child.kill('SIGINT');
    await run.code();
    assert.equal(isAlive(pid), false);
    const nothing = await coterie('sam', 'run');
    assert.match(nothing.err, /^COTERIE_E_USAGE: missing program/);
  });

  it('db: another node has the keys below cluster., and db watch reports their changes', async () => {
    const watch = new Coterie(['db', 'watch', 'cluster.', '--node', '3', '--json'], project.folder);
    await until(() => watch.err.includes('watching'), 'the watch', GONE);
    const set = await coterie('db', 'set', 'cluster.app.limit', '250', '--type', 'u8', '--node', '1');
    assert.equal(set.exit, 0, set.err);
    await watch.says(/"kind":"add","key":"cluster\.app\.limit","new":\{"type":"u8","value":250\}/);
    const taken = await coterie('db', 'set', 'cluster.app.limit', '9', '--if-absent', '--node', '2');
    assert.deepEqual([taken.exit, taken.err.split(':')[0]], [1, 'COTERIE_E_DB_CHANGED']);
    const changed = await coterie('db', 'set', 'cluster.app.limit', '9', '--if', '250', '--node', '2');
    assert.equal(changed.exit, 0, changed.err);
    await watch.says(/"kind":"modify"/);
    const tree = await coterie('db', 'tree', '--map', 'cluster', '--node', '3');
    assert.equal(tree.out, 'cluster\n  app\n    limit (u8) = 9\n', tree.err);
    assert.match((await coterie('db', 'tree', '--node', '3')).out, /^ {4}limit \(u8\) = 9\n[^]*^totem\n/m);
    const wrong = await coterie('db', 'set', 'cluster.app.limit', '300');
    assert.match(wrong.err, /^COTERIE_E_USAGE: "300" is not a value of type u8/);
    assert.equal((await coterie('db', 'delete', 'cluster.app.limit')).exit, 0);
    await watch.says(/"kind":"delete"/);
    const gone = await coterie('db', 'get', 'cluster.app.limit');
    assert.match(gone.err, /^COTERIE_E_DB_MISSING: /);
    watch.child.kill('SIGINT');
    assert.equal(await watch.code(), 0, watch.err);
  });

  it('db watch: prints the time on request, and ends when its reader leaves', async () => {
    const watches = [['--times'], ['--json'], []].map(
      (flags) => new Coterie(['db', 'watch', 'test.', ...flags], project.folder),
    );
    await until(() => watches.every(({ err }) => err.includes('watching')), 'the watches', GONE);
    await coterie('db', 'set', 'test.watched', '1');
    const patterns = [
      /^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d\.\d{3} add {4}test\.watched \(str\) = 1\n$/,
      /^\{"kind":"add",.*,"at":"[^"]+Z"\}\n$/,
      /^add {4}test\.watched \(str\) = 1\n$/,
    ];
    for (const [i, watch] of watches.entries()) await watch.says(patterns[i]!);
    for (const watch of watches) watch.hangUp();
    await coterie('db', 'delete', 'test.watched');
    for (const watch of watches) assert.equal(await watch.code(), 0, watch.err);
  });

  it('db: reads settings and statistics, refuses read-only keys, clears statistics', async () => {
    assert.equal((await coterie('db', 'get', 'totem.cluster_name')).out, 'dev\n');
    const counter = await coterie('db', 'get', 'stats.srp.operational_entered', '--json');
    const { type, value } = JSON.parse(counter.out) as { type: string; value: string };
    assert.equal(type, 'u64');
    assert.ok(Number(value) > 0);
    assert.match(
      (await coterie('db', 'set', 'totem.version', '3')).err,
      /^COTERIE_E_DB_REFUSED: .*read-only/,
    );
    assert.equal((await coterie('db', 'set', 'stats.clear.totem', '1', '--type', 'u8')).exit, 0);
    assert.equal((await coterie('db', 'get', 'stats.srp.operational_entered')).out, '0\n');
  });

  it('why, history and logs: one daemon knows what all nodes have noted', async () => {
    const daemon = ['--run-dir', join(project.runs() ?? '', '2')];
    // From here, the folders of the cluster are not in sight.
    const ask = async (...args: string[]) => {
      const run = new Coterie([...args, ...daemon], tmpdir());
      assert.equal(await run.code(), 0, run.err);
      return run.out;
    };
    const { cause, missing } = JSON.parse(await ask('why', '--json')) as {
      cause: string;
      missing: unknown[];
    };
    assert.deepEqual([cause, missing], ['start', []]);
    const { nodes } = JSON.parse(await ask('history', '--all', '--json')) as { nodes: { node: number }[] };
    assert.deepEqual(nodes.map(({ node }) => node).sort(), [1, 2, 3]);
    const listed = await ask('history', '--all');
    for (const node of [1, 2, 3])
      assert.match(listed, new RegExp(`  node-${node}  the daemon started$`, 'm'));
    assert.match(await ask('logs'), /  node-3  info    \[MAIN  \] .*ready for clients$/m);
    const only = (await ask('logs', '--node', 'node-1', '--node', '3', '--json')).trimEnd().split('\n');
    const from = only.map((line) => (JSON.parse(line) as { node: number }).node);
    assert.deepEqual([...new Set(from)].sort(), [1, 3]);
  });

  it('logs --follow: shows what the nodes log from now on', async () => {
    const follow = new Coterie(['logs', '--follow', '--node', '3'], project.folder);
    await follow.says(/ready for clients/);
    const latestRing = (log: string): number => {
      const rings = log.matchAll(/node-3 .* ring 1\.([0-9a-f]+): members 1 2 3/g);
      return Math.max(0, ...Array.from(rings, ([, sequence]) => parseInt(sequence!, 16)));
    };
    const before = latestRing((await coterie('logs', '--node', '3')).out);
    assert.ok(before > 0);
    const set = await coterie('db', 'set', 'runtime.force_gather', '1', '--node', '1');
    assert.equal(set.exit, 0, set.err);
    await until(() => latestRing(follow.out) > before, 'the new ring', GONE);
    follow.child.kill('SIGINT');
    assert.equal(await follow.code(), 0, follow.err);
  });

  it('a second cluster for the same project is refused', async () => {
    const second = await coterie('dev');
    assert.equal(second.exit, 1);
    assert.match(second.err, /^COTERIE_E_DEV_RUNNING: /);
  });

  it('doctor: checks the configuration of the cluster for the chosen node', async () => {
    const { out, err } = await coterie('doctor', '--node', '2');
    assert.match(out, /^ok +.*\/\.coterie\/dev\/corosync\.conf$/m, out + err);
    assert.match(out, /^ok +daemon$/m);
  });

  it('config check: accepts the configuration of the cluster, and refuses another file', async () => {
    const good = await coterie('config', 'check', '.coterie/dev/corosync.conf', '--node', '1');
    assert.equal(good.exit, 0, good.out + good.err);
    const bad = await coterie('config', 'check', 'package.json');
    assert.equal(bad.exit, 1);
    assert.match(bad.out, /^package\.json:1: error: .*COTERIE_E_CONFIG_/);
  });

  it('config check: a plugin that is not installed is an error', async () => {
    const folder = join(project.folder, 'lacking');
    mkdirSync(folder);
    writeFileSync(
      join(folder, 'package.json'),
      '{"dependencies": {"@coterie/transport-udp": "*", "gone": "*"}}',
    );
    const check = ['config', 'check', '.coterie/dev/corosync.conf', '--node', '1', '--project', folder];
    const text = await coterie(...check);
    assert.equal(text.exit, 1);
    assert.match(text.out, /^error: gone: .*COTERIE_E_PLUGIN_NOT_INSTALLED/);
    const json = await coterie(...check, '--json');
    assert.equal(json.exit, 1);
    const { pluginProblems } = JSON.parse(json.out) as { pluginProblems: { packageName: string }[] };
    assert.deepEqual(
      pluginProblems.map(({ packageName }) => packageName),
      ['gone'],
    );
  });

  it('reload: changes all nodes or none', async () => {
    const file = join(project.folder, '.coterie', 'dev', 'corosync.conf');
    const written = readFileSync(file, 'utf8');
    writeFileSync(file, written.replace('token: 1000', 'token: 1500'));
    const changed = await coterie('reload', '--node', '2');
    assert.equal(changed.exit, 0, changed.err);
    for (const node of [1, 2, 3])
      assert.match(changed.out, new RegExp(`^node ${node}: changes: .*\\btotem\\.token\\b`, 'm'));
    writeFileSync(file, written.replace('token: 1000', 'token: soon'));
    const refused = await coterie('reload', '--json');
    assert.equal(refused.exit, 1);
    const { applied, nodes } = JSON.parse(refused.out) as { applied: boolean; nodes: { errors: string[] }[] };
    assert.equal(applied, false);
    for (const { errors } of nodes) assert.match(errors[0] ?? '', /token.*COTERIE_E_CONFIG_/);
    writeFileSync(file, written);
    const back = await coterie('reload');
    assert.equal(back.exit, 0, back.err);
  });

  it('events: prints a JSON object for each event', async () => {
    const events = new Coterie(['events', '--node', '1'], project.folder);
    await events.says(/"type":"quorum","quorate":true,"ring":"1\.[0-9a-f]+","members":\[1,2,3\]/);
    // The command reports changes only after it has begun to track keys.
    await until(async () => {
      await coterie('db', 'set', 'test.events', `${performance.now()}`);
      return events.out.includes('"type":"database"');
    }, 'the change');
    events.child.kill('SIGINT');
    assert.equal(await events.code(), 0, events.err);
    for (const line of events.out.trimEnd().split('\n'))
      assert.equal(typeof (JSON.parse(line) as { at: unknown }).at, 'string');
  });

  it('shutdown: the daemon stays if a program objects', async () => {
    const run = new Coterie(['exec', '--node', '1', '--', process.execPath, '-e', OBJECTION], project.folder);
    await run.says(/tracking/);
    const refused = await coterie('shutdown', '--node', '1');
    assert.equal(refused.exit, 1);
    assert.match(refused.err, /^COTERIE_E_CLIENT_REQUEST: a client on this node vetoed.*\(CS_ERR_BUSY\)$/m);
    run.child.kill('SIGTERM');
    await run.code();
  });

  const long = 'x'.repeat(300);
  for (const [what, ...command] of [
    ['a node id', 'kill', '4294967298'],
    ['node id 0', 'kill', '0'],
    ['a reason', 'kill', '2', '--reason', long],
    ['votes', 'quorum', 'expected', '4294967299'],
    ['a key to read', 'db', 'get', long],
    ['a key to set', 'db', 'set', long, '1'],
    ['a prefix', 'db', 'watch', long],
    ['a program to end', 'sam', 'stop', long],
    ['a program to start', 'sam', 'start', long],
  ] as const) {
    it(`refuses an argument that does not fit a message: ${what}`, async () => {
      const refused = await coterie(...command);
      assert.equal(refused.exit, 1);
      assert.match(refused.err, /^COTERIE_E_USAGE: /);
    });
  }

  it('kill and shutdown: a node leaves, and returns after its restart', async () => {
    const watch = new Coterie(['quorum', 'watch'], project.folder);
    await watch.says(/of 1 2 3, quorate/);
    assert.equal((await coterie('kill', '3', '--reason', 'test')).exit, 0);
    await watch.says(/of 1 2, quorate; left: 3/);
    await watch.says(/left: 3[^]*of 1 2 3, quorate/);
    assert.equal((await coterie('shutdown', '--node', '2')).exit, 0);
    await watch.says(/of 1 3, quorate; left: 2/);
    await watch.says(/left: 2[^]*of 1 2 3, quorate/);
    const absent = await coterie('kill', '7');
    assert.equal(absent.exit, 1);
    assert.match(absent.err, /^COTERIE_E_CLIENT_REQUEST: node 7 is not on the ring \(CS_ERR_NOT_EXIST\)$/m);
    watch.child.kill('SIGTERM');
    assert.equal(await watch.code(), 0, watch.err);
  });

  it('top: shows the rates of one interval as text, and those of each as JSON', async () => {
    const { out, exit } = await coterie('top', '--once');
    assert.equal(exit, 0);
    assert.match(
      out,
      /^Ring 1\.[0-9a-f]+ of cluster dev: 3 of 3 nodes, quorate, seen from node 1\nToken every/,
    );
    assert.match(out, /^cmap +0 +0 +0 +2$/m, 'the connections of the command itself');
    const json = new Coterie(['top', '--json'], project.folder);
    await json.says(/\n\{.*\n/);
    json.child.kill('SIGTERM');
    assert.equal(await json.code(), 0, json.err);
    for (const line of json.out.trimEnd().split('\n')) {
      const { nodes, token } = JSON.parse(line) as { nodes: object[]; token: number };
      assert.equal(nodes.length, 3);
      assert.ok(token > 0);
    }
  });

  it('status and quorum watch: report the loss of quorum, and the return of the nodes', async () => {
    const live = new Coterie(['status', '--watch'], project.folder);
    await live.says(/3 of 3 nodes/);
    const watch = new Coterie(['quorum', 'watch'], project.folder);
    const json = new Coterie(['quorum', 'watch', '--json'], project.folder);
    await json.says(/"ring":"1\.[0-9a-f]+"/);
    await watch.says(/of 1 2 3, quorate/);
    // The stopped command cannot start the nodes again until the test has looked at the loss.
    dev.child.kill('SIGSTOP');
    try {
      for (const pid of project.daemons().slice(1)) killSilently(pid);
      await watch.says(/of 1, not quorate; left: 2 3/);
      await live.says(
        /Not quorate: 1 of 3 votes[^]*ring 1\.[0-9a-f]+ of 1 node; left: 2 3; the token was lost/,
      );
      const { out, exit } = await coterie('status');
      assert.equal(exit, 2);
      assert.match(out, /^Not quorate: 1 of 3 votes, 2 needed/);
      assert.match(out, /node-2 \(127\.0\.0\.1\), node-3/);
    } finally {
      dev.child.kill('SIGCONT');
    }
    await watch.says(/of 1 2 3, quorate[^\n]*\n[^]*not quorate[^]*of 1 2 3, quorate/);
    await live.says(/left: 2 3;[^]*All is well\.[^]*ring 1\.[0-9a-f]+ of 3 nodes; joined/);
    assert.ok(!live.out.includes('\u001b'), 'neither colours nor commands without a terminal');
    for (const each of [live, watch, json]) {
      each.child.kill('SIGTERM');
      assert.equal(await each.code(), 0, each.err);
    }
    assert.doesNotThrow(() =>
      json.out
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    );
  });
});
