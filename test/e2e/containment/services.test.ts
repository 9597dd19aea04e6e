import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { describeWith, program, ROOT, temporaryFolder, until, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { ERRORS, ERRORS_OF_A_STOP, type PackageName, writePackage } from './working-plugins.js';

const PATIENCE = 20_000;

describeWith([program('setpriv')], 'The services of plugins, in daemons', function () {
  this.timeout(180_000);
  let folder: string;
  let cluster: Cluster;
  let database: Server;
  let connections: { socket: Socket; name: string }[];

  beforeEach(async () => {
    folder = temporaryFolder('coterie-services-');
    connections = [];
    database = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .once('data', (name) => connections.push({ socket, name: String(name) })),
    );
    await once(database.listen(0, '127.0.0.1'), 'listening');
  });

  afterEach(async () => {
    await cluster?.dispose(false);
    database.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function start(nodes: number, ...services: PackageName[]): Promise<void> {
    const daemon = new DaemonFolder(join(folder, 'daemon'));
    for (const name of ['driver', 'pg', 'orders', ...services] as const)
      daemon.install(writePackage(folder, name));
    const { port } = database.address() as AddressInfo;
    const sections = ['pg', ...services].map((name) => `${name} {\n port: ${port}\n size: 1\n}\n`).join('');
    cluster = await startRing({ nodes, sections, project: () => daemon.folder });
  }

  function reload(): void {
    const file = join(cluster.folder, '1/corosync.conf');
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(' size: 1', ' size: 2'));
    process.kill(cluster.node(1).pid, 'SIGHUP');
  }

  async function logged(plugin: string, texts: readonly string[]): Promise<void> {
    const node = cluster.node(1);
    const missing = (): string | undefined => {
      assert.equal(node.crash, undefined, node.log());
      const lines = node.log().match(new RegExp(`\\[${plugin} *\\].*`, 'gi')) ?? [];
      return texts.filter((text) => !lines.some((line) => line.includes(text))).join() || undefined;
    };
    await untilNone(missing, `errors of ${plugin}`, PATIENCE);
    assert.doesNotMatch(node.log(), /is suspended|has to stop/);
  }

  async function status(): Promise<string> {
    const node = cluster.node(1);
    const cli = join(ROOT, 'packages/cli/bin/coterie.js');
    return (await node.run(process.execPath, cli, 'status', '--run-dir', node.runDir)).output.replace(
      /\s+/g,
      ' ',
    );
  }

  it('survive a reload and a restart of the database, without an error listener at the pool', async () => {
    await start(1);
    reload();
    await until(() => connections.length === 3);
    for (const { socket, name } of connections)
      socket[name === 'reset' ? 'resetAndDestroy' : 'destroySoon']();
    await logged('pg', ['the connection of reload', 'the connection of engine']);
    await logged('orders', [
      'or a service of pg or orders that it has called, threw: Error: read ECONNRESET',
    ]);
    assert.match(await status(), /The plugin pg has failed: .* terminating the connection/);
  });

  it('own their errors, wherever their code is called from', async () => {
    await start(1, 'faulty');
    reload();
    await logged('faulty', ERRORS);
    assert.deepEqual((await status()).match(/The \w+ \w+ has failed/g), ['The plugin faulty has failed']);
    await cluster.node(1).stop();
    await logged('faulty', ERRORS_OF_A_STOP);
    assert.match(cluster.node(1).log(), /ended: SIGTERM/);
  });

  it('end their work after SIGTERM, before another node of a busy ring gets their lock', async () => {
    await start(3, 'leader');
    const notes = (): string[] =>
      readFileSync(join(folder, 'leaders'), { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1);
    cluster.load(1000, 2);
    await until(() => notes().length % 2 === 1);
    const before = notes().length;
    const leader = parseInt(notes().at(-1)!);
    await cluster.node(leader).stop();
    await until(() => notes().length === before + 2);
    assert.match(notes().slice(before).join(), new RegExp(`^${leader} ends,\\d leads$`));
  });
});
