import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cSource, describeWith, program, root, ROOT, untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 20_000;
const tools = ['corosync-cfgtool', 'corosync-cmapctl', 'corosync-cpgtool', 'corosync-quorumtool'];
const needs = [root, ...['gcc', 'make', 'ip', 'nsenter', 'setpriv', ...tools].map(program)];

describeWith(needs, 'coteried and programs of corosync', function () {
  this.timeout(90_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-qb-client-'));
  const qbClient = join(folder, 'qb-client');
  let hosts: Hosts;
  let cluster: Cluster;

  before(async () => {
    const source = cSource('qb-client');
    execFileSync('gcc', ['-O1', '-Wall', '-o', qbClient, source, '-lqb']);
    hosts = await Hosts.create([1, 2, 3]);
    cluster = Cluster.create(
      {
        ...{ transport: 'udpu', token: 1000, nodes: ['coteried', 'coteried', 'coteried'], library: 'libcpg' },
        sections: 'readers {\n  uid: daemon\n  gid: games\n}',
      },
      hosts,
    );
    await cluster.start(1, 2, 3);
    await cluster.agree([1, 2, 3], PATIENCE);
  });

  after(async () => {
    await cluster.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  /** Runs a program with the daemon of node 1. */
  const run = (...command: string[]) => cluster.node(1).run(...command);
  const qb = async (...args: string[]) => (await run(qbClient, ...args)).output.trim();
  const files = () => readdirSync(join(cluster.folder, '1', 'shm'));

  it('gives programs of libconfdb their objects, and shares those below `cluster`', async () => {
    const library = join(ROOT, 'packages/engine-confdb/c');
    const prefix = join(folder, 'prefix');
    execFileSync('make', ['-C', library, `BUILD=${join(folder, 'build')}`, `PREFIX=${prefix}`, 'install']);
    const source = cSource('confdb');
    const client = join(folder, 'confdb');
    const lib = join(prefix, 'lib');
    const flags = ['-Wall', '-Wextra', '-Werror', '-I', join(prefix, 'include'), '-L', lib];
    for (const events of [[], ['-DCONFDB_EVENTS_1_4']]) {
      execFileSync('gcc', [...flags, ...events, '-o', client, source, `-Wl,-rpath,${lib}`, '-lconfdb']);
      assert.deepEqual(await run(client), { code: 0, output: 'ok\n' });
    }
    const [file, ...args] = cluster.node(2).beside('corosync-cmapctl', '-g', 'cluster.colour');
    assert.match(execFileSync(file, args).toString(), /cluster\.colour \(str\) = green/);
  });

  it('answers a read of the cluster map through libcmap without quorum', async () => {
    assert.equal((await run('corosync-cmapctl', '-s', 'cluster.shade', 'str', 'dark')).code, 0);
    try {
      for (const node of [2, 3]) await cluster.node(node).kill();
      await cluster.agree([1], PATIENCE);
      assert.match((await run('corosync-cmapctl', '-g', 'cluster.shade')).output, /= dark$/m);
    } finally {
      await cluster.start(2, 3);
      await cluster.agree([1, 2, 3], PATIENCE);
    }
  });

  it('says why it has refused a reload, in the key from which corosync-cfgtool 3.1.9 takes its exit code', async () => {
    const message = async () => (await run('corosync-cmapctl', '-g', 'config.reload_error_message')).output;
    const file = join(cluster.folder, '1', 'corosync.conf');
    const sound = readFileSync(file, 'utf8');
    writeFileSync(file, `${sound}\ntotem {\n`);
    await run('corosync-cfgtool', '-R');
    writeFileSync(file, sound);
    assert.match(await message(), /\(str\) = on node 1 .*corosync\.conf/);
    await run('corosync-cfgtool', '-R');
    assert.match(await message(), /CS_ERR_NOT_EXIST/);
  });

  it('refuses a user without a uidgid rule', async () => {
    const nobody = ['setpriv', '--reuid', 'nobody', '--regid', 'nogroup', '--clear-groups'];
    const { output } = await run(...nobody, 'corosync-cmapctl', '-g', 'totem.cluster_name');
    assert.match(output, /CS_ERR_ACCESS/);
  });

  it('lets users of `readers` read with all libraries, and refuses to change anything for them', async () => {
    const source = cSource('reader');
    const reader = join(folder, 'reader');
    const libraries = ['cmap', 'cpg', 'quorum', 'votequorum', 'cfg'].map((name) => `-l${name}`);
    execFileSync('gcc', ['-Wall', '-Wextra', '-Werror', '-o', reader, source, ...libraries]);
    chmodSync(folder, 0o755);
    for (const [user, group] of [
      ['daemon', 'nogroup'],
      ['nobody', 'games'],
    ] as const) {
      const as = ['setpriv', '--reuid', user, '--regid', group, '--clear-groups'];
      const { output } = await run(...as, reader);
      const refused = output.split('\n').flatMap((line) => /^(\w+)\(.* 11$/.exec(line)?.[1] ?? []);
      assert.deepEqual(refused, [
        'cmap_set_uint8',
        'cmap_delete',
        'cpg_join',
        'votequorum_setexpected',
        'corosync_cfg_kill_node',
        'corosync_cfg_try_shutdown',
      ]);
      assert.match(output, /^quorate 1, 3 members$/m);
      const others = output.split('\n').filter((line) => line !== '' && !/ 11$|^quorate/.test(line));
      assert.equal(others.length, 16);
      assert.ok(
        others.every((line) => line.endsWith(' 1')),
        output,
      );
      for (const tool of [['corosync-quorumtool', '-s'], ['corosync-cpgtool'], ['corosync-cfgtool', '-s']])
        assert.equal((await run(...as, ...tool)).code, 0, `${user}: ${tool.join(' ')}`);
    }
  });

  it('disconnects a client that sends a wrong size of a request', async () => {
    for (const size of ['-1', '0', '15', '2147483647']) {
      for (const name of ['cpg', 'cmap'])
        assert.equal(await qb(name, 'size', size), 'gone', `${name} ${size}`);
    }
    // If the ring buffer has so many bytes, they are a request with an unknown id.
    assert.equal(await qb('cpg', 'size', '1000000'), 'answer 7');
  });

  it('survives a client that does not read its answers', async () => {
    assert.match(await qb('cmap', 'flood', '20000'), /^answer 7$/);
  });

  it('writes the events of a busy program into its ring itself, whole and in order', async () => {
    await untilNone(
      () => (files().length === 2 ? undefined : files().join()),
      'the end of earlier connections',
      PATIENCE,
    );
    const { client, pid } = cluster.node(1);
    const mappings = () => readFileSync(`/proc/${pid}/maps`, 'utf8').match(/qb-event-cpg-data/g)!.length;
    const before = mappings();
    // More bytes than the ring has, in messages that end at any place of a word.
    for (const size of [20, 21, 1022, 4099, 60_001, 300_003]) {
      client.send(size, 0, 100);
      await untilNone(
        () => (client.sending ? 'the program still sends' : undefined),
        'all messages',
        PATIENCE,
      );
    }
    await cluster.quiet();
    cluster.mustBeRight();
    assert.equal(mappings(), before + 1);
  });

  it('makes multicasts of libcpg fail with TRY_AGAIN while the ring has no room', async () => {
    const shm = join(cluster.folder, '1', 'shm');
    const folder = files().find((name) => existsSync(join(shm, name, 'qb-request-cpg-header')))!;
    const flowControl = () => readFileSync(join(shm, folder, 'qb-request-cpg-header')).readInt32LE(8240);
    const { client } = cluster.node(1);
    const none = () =>
      untilNone(() => (flowControl() ? 'there is some' : undefined), 'no flow control', PATIENCE);
    await none();
    for (const id of [2, 3]) cluster.node(id).pause();
    try {
      client.send(64, 0);
      await untilNone(() => (flowControl() === 2 ? undefined : `${flowControl()}`), 'flow control', PATIENCE);
    } finally {
      for (const id of [2, 3]) cluster.node(id).resume();
    }
    client.stopSending();
    await cluster.agree([1, 2, 3], PATIENCE);
    await cluster.quiet();
    cluster.mustBeRight();
    await none();
  });

  it('delivers everything, in order, to a client that reads late', async () => {
    const { client } = cluster.node(1);
    const pid = Number(client.self.split(':')[1]);
    process.kill(pid, 'SIGSTOP');
    try {
      // One at a time, these messages fill the socket that wakes the program. The long ones then fill its ring.
      for (const [size, interval, count] of [
        [64, 1000, 600],
        [200_000, 0, 40],
      ] as const) {
        for (const id of [2, 3]) cluster.node(id).client.send(size, interval, count);
        await untilNone(
          () => ([2, 3].some((id) => cluster.node(id).client.sending) ? 'they still send' : undefined),
          'the others to be done',
          PATIENCE,
        );
      }
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await cluster.quiet();
    cluster.mustBeRight();
  });

  it('reports that another daemon uses the names of libqb, and works without them', async () => {
    const own = join(folder, 'corosync.conf');
    const second = readFileSync(join(cluster.folder, '1', 'corosync.conf'), 'utf8')
      .replace(
        /nodelist \{[^]*?\n\}/,
        'nodelist {\n  node {\n    ring0_addr: 127.0.0.1\n    nodeid: 1\n  }\n}',
      )
      .replace(/state_dir: .*/, `state_dir: ${join(folder, 'state')}`);
    writeFileSync(own, second);
    const daemon = join(ROOT, 'packages/core/bin/coteried.js');
    const options = ['-f', '-c', own, '--run-dir', join(folder, 'run')];
    const [file, ...args] = cluster.node(1).beside(process.execPath, daemon, ...options);
    const child = spawn(file, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      cwd: ROOT,
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    let log = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text: Buffer) => (log += text.toString()));
    await untilNone(
      () => (log.includes('ready for clients') ? undefined : log),
      'the second daemon',
      PATIENCE,
    );
    child.kill('SIGTERM');
    await ended;
    assert.match(log, /COTERIE_W_QB_NAME_TAKEN/);
    assert.match((await run('corosync-cmapctl', '-g', 'totem.cluster_name')).output, /= interop/);
  });

  it('leaves nothing in /dev/shm when it stops', async () => {
    assert.notDeepEqual(files(), []);
    await cluster.node(1).stop();
    assert.deepEqual(files(), []);
  });
});
