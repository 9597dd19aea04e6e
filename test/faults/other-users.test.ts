import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CsError } from '@coterie/sdk';
import { cSource } from '@coterie/test-support';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import { CONF } from './node.js';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

const READER = 61_001;
const ADMITTED = 61_002;
/** Has the primary group READERS. */
const OF_GROUP = 61_003;
const STRANGER = 61_004;
const READERS = 61_100;
const USERS = [READER, ADMITTED, OF_GROUP, STRANGER];
const sections = `readers {\n  uid: ${READER}\n  gid: ${READERS}\n}\nuidgid {\n  uid: ${ADMITTED}\n}`;

const groupOf = (uid: number): number => (uid === OF_GROUP ? READERS : uid);

/** The users of a machine with the system's daemon. Each has a login session, and no COTERIE_RUN_DIR. */
class Users {
  /** The checkout of the daemon, whose clients are tested. */
  readonly project: string;

  private constructor(private readonly site: Site) {
    this.project = site.node(1).daemon.at(-1)!;
  }

  static async add(site: Site): Promise<Users> {
    const { machine } = site.node(1);
    const rows = USERS.map((uid) => `user${uid}:x:${uid}:${groupOf(uid)}::/run/user/${uid}:/bin/sh\n`);
    machine.edit('/etc/passwd', (text) => text + rows.join(''));
    for (const uid of USERS)
      await machine.must('install', '-d', '-m', '700', '-o', `${uid}`, `/run/user/${uid}`);
    chmodSync(site.folder, 0o755);
    return new Users(site);
  }

  run(uid: number, ...command: readonly string[]): Promise<Outcome> {
    return this.site.node(1).machine.run(...this.as(uid, command));
  }

  /** Starts a program, and resolves with its first output. It ends with the machine. */
  async start(uid: number, ...command: readonly string[]): Promise<{ child: ChildProcess; output: string }> {
    const [file, ...args] = this.site.node(1).machine.command(...this.as(uid, command));
    const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const [output] = (await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])) as [unknown];
    return { child, output: String(output) };
  }

  coterie(...args: readonly string[]): string[] {
    return [process.execPath, join(this.project, 'packages/cli/bin/coterie.js'), ...args];
  }

  /** A program that prints the node id of its daemon or the error, and again for each line of its input. */
  typeScript(): string[] {
    const code = `
      import { CfgClient } from '${join(this.project, 'packages/engine-cfg/dist/client.js')}';
      const ask = async () => {
        const cfg = await CfgClient.connect();
        console.log('node', await cfg.localNode());
        await cfg.close();
      };
      const say = () => ask().catch((error) => console.log(error.message));
      await say();
      if (process.argv[1]) process.stdin.on('data', say);`;
    return [process.execPath, '--input-type=module', '-e', code];
  }

  /** The same with libcoterie, which prints the number of the error. */
  async c(): Promise<string> {
    const library = join(this.project, 'packages/c-client');
    const source = cSource('coterie-node');
    const program = join(this.site.folder, 'coterie-node');
    const compile = 'gcc -D_GNU_SOURCE -pthread -I "$0/include" -o "$1" "$2" "$0"/coterie/*.c';
    await promisify(execFile)('sh', ['-c', compile, library, program, source]);
    return program;
  }

  /** The status of a request for each path of a dashboard. */
  async get(uid: number, url: string, ...paths: readonly string[]): Promise<string> {
    const code = `
      const [url, ...paths] = process.argv.slice(1);
      for (const path of paths) console.log((await fetch(url + path)).status);
      process.exit();`;
    const { output } = await this.run(
      uid,
      process.execPath,
      '--input-type=module',
      '-e',
      code,
      url,
      ...paths,
    );
    return output.trim().replaceAll('\n', ' ');
  }

  private as(uid: number, command: readonly string[]): string[] {
    const user = ['--reuid', `${uid}`, '--regid', `${groupOf(uid)}`, '--clear-groups'];
    const session = [`HOME=/run/user/${uid}`, `XDG_RUNTIME_DIR=/run/user/${uid}`];
    return ['setpriv', ...user, 'env', '-u', 'COTERIE_RUN_DIR', ...session, ...command];
  }
}

describeScenarios('Users other than root', [
  {
    title: "readers and uidgid find the system's daemon in TypeScript, in C and with the command",
    nodes: 1,
    sections,
    corosync: 'cannot',
    async run(site) {
      const users = await Users.add(site);
      const c = await users.c();
      // A hardened system must not hide the socket.
      const umask = process.umask(0o077);
      site.node(1).start();
      process.umask(umask);
      await site.formed();
      for (const uid of [READER, ADMITTED, OF_GROUP]) {
        assert.equal((await users.run(uid, ...users.typeScript())).output, 'node 1\n');
        assert.equal((await users.run(uid, c)).output, 'node 1\n');
      }
      assert.match((await users.run(READER, ...users.coterie('status'))).output, /All is well/);
      assert.match((await users.run(STRANGER, ...users.typeScript())).output, /\/run\/coterie\/.*ACCESS/);
      assert.equal((await users.run(STRANGER, c)).output, `error ${CsError.ACCESS}\n`);
      assert.match((await users.run(STRANGER, ...users.coterie('status'))).output, /ACCESS/);
    },
  },
  {
    title: "a user's own daemon comes before the system's, and a program does not change over when it dies",
    nodes: 1,
    sections,
    corosync: 'cannot',
    async run(site) {
      const users = await Users.add(site);
      const c = await users.c();
      await site.boot();
      const { machine, daemon } = site.node(1);
      const totem = 'totem {\nversion: 2\ncluster_name: own\ntransport: udpu\ncrypto_cipher: none\n}\n';
      const node = 'nodelist {\nnode {\nnodeid: 7\nring0_addr: 127.0.0.1\nring0_port: 5505\n}\n}\n';
      machine.write('/run/own.conf', `${totem}${node}logging {\nto_syslog: no\n}\n`);
      const started = await users.run(READER, ...daemon, '-c', '/run/own.conf');
      assert.equal(started.code, 0, started.output);
      const programs = [
        await users.start(READER, ...users.typeScript(), 'stay'),
        await users.start(READER, c, 'stay'),
      ];
      for (const { output } of programs) assert.equal(output, 'node 7\n');
      assert.match((await users.run(READER, ...users.coterie('status', '--json'))).output, /"node": 7/);

      // A killed daemon leaves its socket behind.
      const pid = Number(machine.read(`/run/user/${READER}/coterie/coteried.pid`));
      process.kill(pid, 'SIGKILL');
      await site.until("the system's daemon", async () => {
        const { output } = await users.run(READER, c);
        return output === 'node 1\n' ? undefined : output;
      });
      assert.equal((await users.run(READER, ...users.typeScript())).output, 'node 1\n');
      assert.match((await users.run(READER, ...users.coterie('status', '--json'))).output, /"node": 1/);
      for (const { child } of programs) {
        child.stdin!.end('\n');
        assert.match(
          String(await once(child.stdout!, 'data')),
          /^(no daemon listens at \/run\/user|error 2)/,
        );
      }
    },
  },
  {
    title: 'a dashboard admits the users whom the daemon admits, and no others',
    nodes: 2,
    sections,
    corosync: 'cannot',
    async run(site) {
      const users = await Users.add(site);
      await site.boot();
      const dashboard = users.coterie('dashboard', '--run-dir', '/run/coterie', '--host', '::');
      assert.match((await users.start(ADMITTED, ...dashboard)).output, /The dashboard is at/);
      const outside = `http://${site.hosts.address(1, 0)}:8405/`;
      const [loopback, ...others] = ['http://127.0.0.1:8405/', 'http://[::1]:8405/', outside];
      const paths = ['', 'database', 'updates'];
      for (const url of [loopback, ...others]) {
        assert.equal(await users.get(STRANGER, url, ...paths), '403 403 403', url);
        assert.equal(await users.get(READER, url, ...paths), '200 200 200', url);
      }
      for (const uid of [0, ADMITTED, OF_GROUP])
        assert.equal(await users.get(uid, loopback, 'database'), '200');
      await users.start(0, 'env', `SUDO_UID=${STRANGER}`, ...users.coterie('dashboard', '--port', '8406'));
      assert.equal(await users.get(STRANGER, 'http://127.0.0.1:8406/', 'database'), '200', 'after sudo');
      const fetched = `fetch('${outside}database').then(({ status }) => console.log(status))`;
      assert.equal(await site.node(2).machine.must(process.execPath, '-e', fetched), '200\n', 'after --host');

      for (const { machine } of site.nodes)
        machine.edit(CONF, (text) => text.replace(`${READER}`, `${STRANGER}`));
      assert.equal((await site.node(1).coterie('reload')).code, 0);
      await site.until('the new rules', async () => {
        const now = `${await users.get(READER, loopback, 'database')} ${await users.get(STRANGER, loopback, 'database')}`;
        return now === '403 200' ? undefined : now;
      });
      await site.node(1).stop();
      assert.equal(await users.get(ADMITTED, loopback, 'updates'), '200', 'its owner, without a daemon');
      assert.equal(await users.get(READER, loopback, 'updates'), '403');
    },
  },
]);
