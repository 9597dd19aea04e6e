/* `coterie cluster` on a machine whose /etc and /run are in a temporary folder, and whose daemon is simulated. */
import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { AdminClient } from '@coterie/engine-admin/client';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { defineEngine, table } from '@coterie/sdk/define';
import { ROOT, temporaryFolder, type StreamServer } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { runCommand } from './commands.js';
import { runDuring, serve } from './simulated-node.js';

const ADDRESS = '10.0.0.1';
const MACHINE_PATH = /^\/(etc\/(coterie|corosync)|run\/systemd)\b/;
const CLUSTER_KEY = Buffer.alloc(256, 1);
const shop = defineEngine({
  name: 'shop',
  tables: { rows: table<true>() },
  commands: { put: ({ rows }) => void rows.set('a', true) },
});

const template = (file: string): string => fs.readFileSync(join(ROOT, 'templates/daemon', file), 'utf8');
const internal = (file: string): Promise<unknown> =>
  import(pathToFileURL(join(ROOT, 'packages/engine-admin/dist/cli/cluster', file)).href);
const { Conversation } = (await internal('conversation.js')) as { Conversation: object };
const { formatToken, newToken, fingerprintOf } = (await internal('token.js')) as Record<
  'formatToken' | 'newToken' | 'fingerprintOf',
  (...args: unknown[]) => string
>;
const GENERATED = template('corosync.conf').replace('__protection__', '').replace('__name__', 'shop');

describe('"coterie cluster"', () => {
  const pretend = pretending();
  let root: string;
  let project: string;
  let c: SimulatedCluster;
  let server: StreamServer;
  /** The command lines that have started a daemon or enabled a unit. */
  let launched: string[];
  /** What systemd says about every unit. */
  let properties: Readonly<Record<string, string>>;

  function write(path: string, text: string): void {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text);
  }
  const read = (path: string): string => fs.readFileSync(join(root, path), 'latin1');
  const writeUnit = (folder: string): void =>
    write('shop/shop.service', template('__name__.service').replace('__workingDirectory__', folder));

  function execFile(
    program: string,
    args: string[],
    _: object,
    done: (error: null, result: object) => void,
  ): void {
    if (program !== 'systemctl' || args[0] === 'enable') {
      launched.push(args.slice(1).join(' '));
      fs.symlinkSync(join(server.runDir, SOCKET_NAME), join(root, 'run', SOCKET_NAME));
    }
    if (args[0] === 'stop') fs.rmSync(join(root, 'run', SOCKET_NAME));
    done(null, { stdout: properties[args.at(-2)!] ?? '' });
  }

  async function simulate(nodes: SimulatedCluster): Promise<void> {
    c = nodes;
    server = await serve(c);
  }

  beforeEach(() => {
    root = fs.realpathSync(temporaryFolder('coterie-machine-'));
    project = join(root, 'shop');
    [launched, properties] = [[], {}];
    write('shop/package.json', template('package.json'));
    write('shop/corosync.conf', GENERATED);
    write('shop/authkey', 'the generated key');
    writeUnit(project);
    for (const folder of ['etc', 'run', 'shop/node_modules/@coterie', 'node_modules/@coterie'])
      fs.mkdirSync(join(root, folder), { recursive: true });
    fs.symlinkSync(join(ROOT, 'packages/core'), join(root, 'node_modules/@coterie/core'));
    const moved = (arg: unknown): unknown =>
      typeof arg === 'string' && MACHINE_PATH.test(arg) ? root + arg : arg;
    const calls = Object.entries(fs).filter(([name, call]) => name.endsWith('Sync') && call !== undefined);
    const apply = (call: () => unknown, self: unknown, args: unknown[]): unknown =>
      Reflect.apply(call, self, args.map(moved));
    pretend(
      fs,
      Object.fromEntries(calls.map(([name, call]) => [name, new Proxy(call as () => unknown, { apply })])),
    );
    pretend(childProcess, { execFile });
    pretend(os, {
      hostname: () => 'one',
      networkInterfaces: () => ({ eth0: [{ address: ADDRESS, family: 'IPv4' }] }),
    });
    pretend(process, { cwd: () => root, getuid: () => 0, title: process.title });
    pretend(process.env, { COTERIE_RUN_DIR: join(root, 'run'), STATE_DIRECTORY: join(root, 'state') });
  });
  afterEach(async () => {
    await server[Symbol.asyncDispose]();
    fs.rmSync(root, { recursive: true });
  });

  /** @param installedIn the folder whose `node_modules` has the command */
  function coterie(installedIn: string, name: string, ...words: string[]): Promise<unknown> {
    const cli = join(installedIn, 'node_modules/@coterie/cli');
    return runDuring(c, () => runCommand(`engine-admin/dist/cli/commands/cluster/${name}`, words, [], cli));
  }

  function assertUnchanged(conf = GENERATED): void {
    assert.deepEqual(
      [read('shop/corosync.conf'), read('shop/authkey'), launched],
      [conf, 'the generated key', []],
    );
  }
  const assertNoMachineFiles = (): void => assert.deepEqual(fs.readdirSync(join(root, 'etc')), []);

  describe('create', () => {
    const create = (installedIn: string, ...words: string[]): Promise<unknown> =>
      coterie(installedIn, 'create', '--nodes', '1', ...words);
    beforeEach(async () => {
      await simulate(cluster({ nodes: 1 }));
      c.start();
      await c.settled();
    });

    it("uses only a project's own files if it is installed there", async () => {
      await create(project);
      assert.match(read('shop/corosync.conf'), /ring0_addr: 10\.0\.0\.1/);
      assert.equal(read('shop/authkey'), 'the generated key');
      assert.deepEqual(launched, [`-c ${project}/corosync.conf --project ${project}`]);
      assertNoMachineFiles();
    });

    it("uses the machine's files otherwise, but not in the folder of a project", async () => {
      const elsewhere = join(root, 'system');
      pretend(process, { cwd: () => project });
      await assert.rejects(create(elsewhere), /belongs to another installation/);
      assertUnchanged();
      assertNoMachineFiles();
      pretend(process, { cwd: () => root });
      await create(elsewhere);
      assert.deepEqual(launched, ['-c /etc/coterie/corosync.conf']);
      assert.equal(read('shop/corosync.conf'), GENERATED);
    });

    it('replaces the nodes of a project that is in use only with --force', async () => {
      const used = GENERATED.replace('192.0.2.3', '10.0.0.3');
      write('shop/corosync.conf', used);
      await assert.rejects(create(project), /shop\/corosync\.conf exists.*--force replaces it/);
      assertUnchanged(used);
      await create(project, '--force');
      assert.doesNotMatch(read('shop/corosync.conf'), /10\.0\.0\.3/);
    });

    it("sets the state of the machine's own node aside only with --force", async () => {
      write('etc/coterie/corosync.conf', GENERATED);
      write('state/shop', 'rows');
      await assert.rejects(create(project), /\/etc\/coterie\/corosync\.conf exists.*--force ignores it/);
      assertUnchanged();
      assert.equal(read('state/shop'), 'rows');
      await create(project, '--force');
      assert.match(fs.readdirSync(join(root, 'state')).join(), /^before-[^,]+$/);
      assert.equal(read('etc/coterie/corosync.conf'), GENERATED);
    });

    it("enables a project's unit only if that starts this project", async () => {
      fs.mkdirSync(join(root, 'run/systemd/system'), { recursive: true });
      writeUnit(root);
      await assert.rejects(create(project), /WorkingDirectory of shop\.service/);
      assertUnchanged();
      writeUnit(project);
      await create(project);
      assert.deepEqual(launched, [`${project}/shop.service`]);
    });
  });

  describe('restore', () => {
    /** Stands for "coterie restore --json -- FILE FOLDER". */
    const UNPACK = `require('node:fs').mkdirSync(process.argv.at(-1) + '/shop.store', { recursive: true });
      console.log('{ "records": { "shop": 1 } }');`;

    /** @param path the configuration file of the running daemon */
    function restore(installedIn: string, path: string): Promise<unknown> {
      const admin = { read: async () => ({ path, text: '' }), async [Symbol.asyncDispose]() {} };
      pretend(AdminClient, { connect: async () => admin });
      return coterie(installedIn, 'restore', 'monday.backup');
    }
    const state = (): string[] => fs.readdirSync(join(root, 'state'));

    beforeEach(async () => {
      await simulate(cluster({ nodes: 1, plugins: [shop] }));
      c.start();
      await c.run(1000);
      for (const folder of ['state', 'run/systemd/system'])
        fs.mkdirSync(join(root, folder), { recursive: true });
      fs.symlinkSync(join(server.runDir, SOCKET_NAME), join(root, 'run', SOCKET_NAME));
      write('shop/node_modules/@coterie/cli/bin/coterie.js', UNPACK);
      properties = { LoadState: 'loaded', WorkingDirectory: project };
    });

    it("restarts a project's unit if the daemon runs with the project's file", async () => {
      await restore(project, join(project, 'corosync.conf'));
      assert.deepEqual([launched, state()], [['shop.service'], ['shop.store']]);
    });

    it("restarts the machine's unit if the daemon runs with the machine's file, also from a project", async () => {
      await restore(project, '/etc/coterie/corosync.conf');
      assert.deepEqual([launched, state()], [['coterie.service'], ['shop.store']]);
    });

    it('changes nothing if the daemon belongs to another project or another installation', async () => {
      await assert.rejects(restore(project, join(root, 'corosync.conf')), /cannot restart it/);
      await assert.rejects(
        restore(join(root, 'system'), join(project, 'corosync.conf')),
        /cannot restart it/,
      );
      properties = { ...properties, WorkingDirectory: root };
      await assert.rejects(
        restore(project, join(project, 'corosync.conf')),
        /WorkingDirectory of shop\.service/,
      );
      assert.deepEqual([launched, state()], [[], []]);
    });
  });

  describe('join', () => {
    /** Joins a cluster that runs the engine `shop`. The daemon of this machine is node 1, which has no vote yet. */
    async function simulateWith(own: readonly (typeof shop)[]): Promise<void> {
      await simulate(
        cluster({
          nodes: 3,
          nodelist: { 1: { quorum_votes: 0 } },
          plugins: (id) => (id === 1 ? own : [shop]),
        }),
      );
      c.start(2, 3);
      await c.use(shop, 2).put();
      c.start(1);
      await c.run(1000);
    }

    function joinIn(folder: string, ...words: string[]): Promise<unknown> {
      const text = `totem {\n  keyfile: ${project}/authkey\n}\n`;
      const inviter = {
        send: () => undefined,
        receive: () => Promise.resolve({ node: 1, text, key: CLUSTER_KEY.toString('base64') }),
        [Symbol.dispose]: () => undefined,
      };
      pretend(Conversation, { open: () => Promise.resolve(inviter) });
      const token = formatToken(newToken('10.0.0.2', 5405, fingerprintOf(CLUSTER_KEY)));
      return coterie(folder, 'join', token, '--address', ADDRESS, ...words);
    }

    it("replaces a project's generated key, but not the files of a project that is in use", async () => {
      await simulateWith([shop]);
      const used = GENERATED.replace('192.0.2.3', '10.0.0.3');
      write('shop/corosync.conf', used);
      await assert.rejects(joinIn(project), /shop\/corosync\.conf exists/);
      assertUnchanged(used);
      write('shop/corosync.conf', GENERATED);
      await joinIn(project);
      assert.equal(read('shop/authkey'), CLUSTER_KEY.toString('latin1'));
      assertNoMachineFiles();
    });

    it('fails without waiting for its timeout if the daemon lacks an engine of the cluster', async () => {
      await simulateWith([]);
      await assert.rejects(joinIn(project), /the daemon cannot become ready: the engine shop /);
    });
  });
});
