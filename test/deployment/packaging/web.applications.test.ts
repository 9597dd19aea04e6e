import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freeTcpPort, freeUdpPorts, ROOT, rotate, temporaryFolder, until } from '@coterie/test-support';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { KEY } from '@coterie/test-support/members/member-program';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { io as connect, type Socket } from 'socket.io-client';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';
import { CHAT, FASTIFY, NEST } from './web.applications.js';

const PACKAGES = [
  'socket.io@4 @socket.io/sticky@2 fastify@5 @fastify/cookie@11 @fastify/session@~11.2',
  '@nestjs/core@11 @nestjs/common@11 @nestjs/platform-express@11 @nestjs/testing@11 @nestjs/throttler@6',
  '@nestjs/cache-manager@3 cache-manager@7 keyv@5 reflect-metadata rxjs express-session express-rate-limit',
  'jest@29 ts-jest@29 typescript@~5.7 @types/jest@29 @types/node@22 @types/express-session',
].join(' ');
const WARNING = /^coterie: |Warning/;

function recipes(...files: string[]): Record<string, string> {
  const listings = listingsOf('docs/building/recipes.md');
  return Object.fromEntries(files.map((name) => [name, listings.find(({ file }) => file === name)!.code]));
}

describe('Applications with only the tarball', function () {
  this.timeout(600_000);
  const programs: RunningProgram[] = [];
  let folder: string;
  let registry: LocalRegistry;
  let MEMBERS: string;
  let DATA: string;

  before(async () => {
    folder = temporaryFolder('coterie-applications-');
    registry = await new LocalRegistry(folder).start();
    await registry.type(folder, `npm init -y && npm install ${releaseTarball()} ${PACKAGES}`);
  });
  beforeEach(async () => (MEMBERS = (await freeUdpPorts(3)).map((port) => `127.0.0.1:${port}`).join(' ')));
  beforeEach(() => void (DATA = mkdtempSync(join(folder, 'data-'))));
  afterEach(async () => {
    for (const program of programs) program.kill();
    for (const program of programs.splice(0)) await program.ended();
  });
  after(() => {
    registry.stop();
    rmSync(folder, { recursive: true });
  });

  function project(name: string, files: Readonly<Record<string, string>>): string {
    for (const [file, code] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name, file)), { recursive: true });
      writeFileSync(join(folder, name, file), code);
    }
    return join(folder, name);
  }

  function start(file: string, port: number, NODE_ENV = 'production'): RunningProgram {
    const env = { MEMBERS, KEY, DATA, NODE_ENV, PORT: `${port}`, COTERIE_RUN_DIR: join(folder, 'run') };
    programs.push(new RunningProgram(file, [], env));
    return programs.at(-1)!;
  }

  /** Three replicas, and a browser with a cookie. */
  async function site(file: string) {
    const ports = [await freeTcpPort(), await freeTcpPort(), await freeTcpPort()];
    const replicas = ports.map((port) => start(file, port));
    await Promise.all(replicas.map((replica) => replica.says(/^ready$/)));
    const browser = { cookie: '' };
    const get = async (index: number, path = '/', cookie = browser.cookie) => {
      const headers = { cookie, connection: 'close' };
      const response = await fetch(`http://127.0.0.1:${ports[index]}${path}`, { headers });
      browser.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? browser.cookie;
      const body = JSON.parse((await response.text()) || '{}') as { visits?: number; since?: number };
      return { status: response.status, ...body };
    };
    const restart = async (index: number, signal: NodeJS.Signals): Promise<void> => {
      process.kill(replicas[index]!.pid, signal);
      await replicas[index]!.ended();
      await (replicas[index] = start(file, ports[index]!)).says(/^ready$/);
    };
    return { replicas, browser, get, restart };
  }

  const applications = rotate('the application', ['chat', 'NestJS', 'Fastify']);

  if (applications.includes('chat'))
    it('a CommonJS chat with four workers on three members loses no broadcast of a connected client', async () => {
      const port = await freeTcpPort();
      const primary = start(join(project('chat', { 'chat.cjs': CHAT }), 'chat.cjs'), port);
      await primary.says(/^listening$/, 4);
      /** The node of each running worker, and what each client has seen on its current connection. */
      const nodes = new Map<number, number | null>();
      const clients = Array.from({ length: 8 }, () => {
        const socket: Socket = connect(`http://127.0.0.1:${port}`, {
          transports: ['websocket'],
          forceNew: true,
        });
        const seen = {
          socket,
          worker: 0,
          connects: 0,
          ticks: new Map<number, number>(),
          faults: [] as string[],
        };
        socket.on('worker', (worker: number) =>
          Object.assign(seen, { worker, connects: seen.connects + 1, ticks: new Map(), faults: [] }),
        );
        socket.on('tick', (sender: number, tick: number, node: number | null) => {
          const last = seen.ticks.get(sender) ?? tick - 1;
          if (tick !== last + 1) seen.faults.push(`at ${seen.worker}: ${tick} of ${sender} after ${last}`);
          seen.ticks.set(sender, tick);
          nodes.set(sender, node);
        });
        return seen;
      });
      /** Waits until every client has 100 further ticks of each worker, on one connection. */
      const settle = async (workers: number): Promise<void> => {
        const ended = primary.lines(/^ended /).map((line) => Number(line.slice('ended '.length)));
        const running = () => [...nodes].filter(([pid]) => !ended.includes(pid));
        const onAllNodes = () =>
          running().length === workers && new Set(running().map(([, node]) => node ?? NaN)).size === 3;
        await until(() => onAllNodes() && running().every(([, node]) => node), 'all members', 60_000);
        const targets = running().map(([pid]) => [
          pid,
          Math.max(...clients.map(({ ticks }) => ticks.get(pid) ?? 0)) + 100,
        ]);
        await until(
          () => clients.every(({ ticks }) => targets.every(([pid, tick]) => (ticks.get(pid!) ?? 0) > tick!)),
          'ticks of all workers',
          60_000,
        );
        assert.deepEqual(
          clients.flatMap(({ faults }) => faults),
          [],
        );
        for (const pid of ended) nodes.delete(pid);
      };
      try {
        await settle(4);
        for (const [round, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
          const isAlone = (pid: number) =>
            [...nodes.values()].filter((node) => node === nodes.get(pid)).length === 1;
          const [victim, bystander] = [...nodes.keys()].filter(isAlone);
          const untouched = clients.filter(({ worker }) => worker === bystander);
          const connects = untouched.map((client) => client.connects);
          process.kill(victim!, signal);
          await primary.says(/^ended /, round + 1);
          await settle(3);
          primary.type('fork');
          await settle(4);
          assert.deepEqual(
            untouched.map((client) => client.connects),
            connects,
          );
        }
        assert.deepEqual(primary.lines(/client disconnected|accepts no writes|Warning/), []);
      } finally {
        for (const { socket } of clients) socket.close();
      }
    });

  if (applications.includes('NestJS'))
    describe('a NestJS 11 project with TypeScript 5.7', () => {
      const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { exports: object };
      const below = {
        sdk: 'client define history host json manifest native portable transport',
        web: 'keyv rate-limit session socket.io',
      };
      const entries = Object.keys(exports)
        .filter((entry) => entry !== './package.json')
        .flatMap((entry) =>
          entry.endsWith('*')
            ? below[entry.slice(2, -2) as 'sdk'].split(' ').map((name) => entry.replace('*', name))
            : entry,
        )
        .map((entry) => `coterie${entry.slice(1)}`);
      // An entry without types, or whose types are `any`, would have this export.
      const ENTRIES = entries
        .map(
          (entry, at) => `import * as entry${at} from '${entry}';
          test('${entry}', () => expect(Object.keys(entry${at}).length).toBeGreaterThan(0));
          // @ts-expect-error
          void entry${at}.missing;`,
        )
        .join('\n');
      let cwd: string;
      before(() => {
        cwd = project('nest', {
          ...NEST,
          ...recipes('src/throttler.ts', 'src/replica.ts'),
          'src/entries.spec.ts': ENTRIES,
        });
      });

      it('finds the types of all entry points, with either kind of resolution', async () => {
        for (const module of ['commonjs', 'nodenext'])
          await registry.type(cwd, `../node_modules/.bin/tsc --module ${module} --noEmit >&2`);
      });

      it('passes its tests under Jest 29, without a flag', async () => {
        const output = await registry.type(
          cwd,
          'timeout 240 ../node_modules/.bin/jest --runInBand --cacheDirectory=../jest 2>log || { cat log >&2; false; }; cat log',
        );
        assert.match(output, new RegExp(`Tests: +${entries.length + 3} passed`));
      });

      it('keeps sessions, cache and limits through a restart and a kill', async () => {
        await registry.type(cwd, '../node_modules/.bin/tsc --noCheck >&2');
        const { get, restart } = await site(join(cwd, 'dist/main.js'));
        const { since } = await get(0);
        const statuses = [(await get(0, '/limited')).status];
        for (const [index, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
          await restart(index, signal);
          assert.deepEqual(await get(index), { status: 200, visits: index + 2, since });
          statuses.push((await get(index, '/limited')).status);
        }
        for (const path of ['/limited', '/brief', '/brief']) statuses.push((await get(2, path)).status);
        assert.deepEqual(statuses, [200, 200, 200, 429, 200, 429]);
        await until(async () => (await get(0, '/brief')).status === 200, 'the end of the block');
      });
    });

  if (applications.includes('Fastify'))
    describe('a Fastify application', () => {
      let main: string;
      before(async () => {
        const compilerOptions = { module: 'nodenext', strict: true, skipLibCheck: true, outDir: 'dist' };
        const cwd = project('fastify', {
          'package.json': '{ "type": "module" }',
          'tsconfig.json': JSON.stringify({ compilerOptions }),
          'src/main.ts': FASTIFY,
          ...recipes('src/fastify-sessions.ts', 'src/replica.ts'),
        });
        await registry.type(cwd, '../node_modules/.bin/tsc >&2');
        main = join(cwd, 'dist/main.js');
      });

      it('keeps a session through a restart and a kill, and a logout against a slow request', async () => {
        const { replicas, browser, get, restart } = await site(main);
        await get(0);
        for (const [index, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
          await restart(index, signal);
          assert.equal((await get(index)).visits, index + 2);
        }
        await get(0, '/regenerate');
        assert.equal((await get(1)).visits, 4);
        const { cookie } = browser;
        const slow = get(2, '/slow');
        await replicas[2]!.says(/^waits$/);
        await get(0, '/logout');
        replicas[2]!.type('');
        assert.equal((await slow).status, 200);
        assert.equal((await get(1, '/', cookie)).visits, 1);
      });

      it('runs as one replica without MEMBERS only in development, and without a warning', async () => {
        const [port] = await freeUdpPorts(1);
        const replica = join(dirname(main), 'replica.js');
        writeFileSync(replica, readFileSync(replica, 'utf8').replace(':5405', `:${port}`));
        MEMBERS = '';
        const http = await freeTcpPort();
        const refused = start(main, http);
        await refused.ended();
        assert.notDeepEqual(refused.lines(/^Error: set MEMBERS/), []);
        const program = start(main, http, 'development');
        await program.says(/^ready$/);
        assert.deepEqual(await (await fetch(`http://127.0.0.1:${http}`)).json(), { visits: 1 });
        assert.deepEqual(program.lines(WARNING), []);
      });
    });
});
