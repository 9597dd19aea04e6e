/*
 * A plain `join` in frameworks and test runners. These tests add their packages to the installation of bundlers.test.ts.
 * The folder frameworks-page tests the setups that the manual recommends.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '@coterie/sdk';
import { freeTcpPort, freeUdpPort, oneOf, ROOT, until } from '@coterie/test-support';
import { endingWithParent } from '@coterie/test-support/launch';
import { KEY, MemberProgram } from '@coterie/test-support/members/member-program';

const NEXT_PACKAGES = 'next@16 react@19 react-dom@19';
const NEXT_WITH_TYPES = `${NEXT_PACKAGES} typescript@5 @types/react@19`;
/** A setting of Next.js. */
const NO_UPDATE_CHECK = 'experimental: { agentUpgrade: false }';

const TIMEOUT_MS = 240_000;

/** Node.js alone can load neither the enum nor the import without an extension. */
const PROJECT = {
  'package.json': '{ "private": true, "jest": { "preset": "ts-jest" } }',
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      ...{ module: 'nodenext', target: 'es2023', rootDir: 'src', outDir: 'dist', types: ['node'] },
      ...{ strict: true, isolatedModules: true, skipLibCheck: true, experimentalDecorators: true },
    },
    include: ['src'],
  }),
  'src/status.ts': 'export enum Status { Open, Done }',
  'src/jobs.ts': `
    import { defineEngine, table } from 'coterie';
    import { Status } from './status';
    export const jobs = defineEngine({
      name: 'jobs',
      durable: true,
      tables: { rows: table<{ status: Status; pid?: number }>() },
      internal: { done: ({ rows }, id: string, pid: number) => void rows.set(id, { status: Status.Done, pid }) },
      actions: { work: ({ call }, id: string) => call('done', id, process.pid) },
      commands: {
        add({ rows, after }) {
          const id = String(rows.size + 1);
          rows.set(id, { status: Status.Open });
          after(0, 'work', id);
          return id;
        },
      },
      queries: { worker: ({ rows }, id: string) => rows.get(id)?.pid },
    });`,
  'src/cluster.ts': `
    import { join, type JoinOptions, type Member } from 'coterie';
    import { jobs } from './jobs';
    export const start = (more: Partial<JoinOptions> = {}) =>
      join({ cluster: 'jobs', members: [process.env.MEMBER!], key: '${KEY}', folder: 'data', engines: [jobs], ...more });
    export async function work(member: Member): Promise<Member> {
      const id = await member.use(jobs).add();
      let pid;
      while (!(pid = await member.use(jobs).worker(id))) await new Promise((wake) => setTimeout(wake, 50));
      console.log('job ' + id + (pid === process.pid ? ' ran here' : ' ran in a child'));
      return member;
    }`,
};

const TEST = `
  import { start, work } from './cluster';
  test('works', async () => (await work(await start())).close(), ${TIMEOUT_MS});`;

const NEST = `
  import { Inject, Module } from '@nestjs/common';
  import { NestFactory } from '@nestjs/core';
  import type { Member } from 'coterie';
  import { start, work } from './cluster';
  @Module({ providers: [{ provide: 'member', useFactory: () => start() }] })
  class App {
    constructor(@Inject('member') readonly member: Member) {}
    async onApplicationShutdown() { await this.member.close(); console.log('has left'); }
  }
  void NestFactory.createApplicationContext(App).then((app) => work(app.enableShutdownHooks().get('member')));
  setInterval(() => undefined, 1000);`;

/** Tries a plain join, and then both remedies that its error names. */
const NEXT = {
  'tsconfig.json': '{ "compilerOptions": { "strict": true, "target": "es2023" } }',
  'src/instrumentation.ts': `
    export async function register() {
      if (process.env.NEXT_RUNTIME === 'nodejs') {
        const { start, work } = await import('./cluster');
        const { pathToFileURL } = await import('node:url');
        await start().catch((error) => console.log('refused', error.message));
        await (await work(await start({ thread: 'program' }))).close();
        (globalThis as any).member = await start({ engines: [pathToFileURL('dist/jobs.js')] });
      }
    }`,
  'src/app/route.ts': `
    import { work } from '../cluster';
    export const POST = () => work((globalThis as any).member).then(() => new Response());`,
};

/**
 * @param installation returns a folder that has Coterie and the types of Node.js
 * @param install adds packages to it
 */
export function describeFrameworks(
  installation: () => string,
  install: (packages: string) => Promise<unknown>,
): void {
  describe('A member in a framework', () => {
    const programs: MemberProgram[] = [];
    let folder: string;
    let env: NodeJS.ProcessEnv;

    function write(files: Readonly<Record<string, string>>): void {
      for (const [file, code] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, file)), { recursive: true });
        writeFileSync(join(folder, file), code);
      }
    }

    function start(...command: string[]): MemberProgram {
      const [file, ...args] = endingWithParent(...command);
      programs.push(new MemberProgram(spawn(file, args, { cwd: folder, env, detached: true })));
      return programs.at(-1)!;
    }

    async function run(exitCode: number, ...command: string[]): Promise<string> {
      const program = start(...command);
      await until(
        () => program.end !== undefined,
        () => program.said,
        TIMEOUT_MS,
      );
      assert.equal(program.end, exitCode, program.said);
      return program.said;
    }

    const compile = (): Promise<string> => run(0, join(ROOT, 'node_modules/.bin/tsc'));

    beforeEach(async () => {
      folder = mkdtempSync(join(installation(), 'app-'));
      write(PROJECT);
      env = {
        ...process.env,
        PATH: [
          join(installation(), 'node_modules/.bin'),
          dirname(process.execPath),
          process.env['PATH'],
        ].join(':'),
        MEMBER: `127.0.0.1:${await freeUdpPort()}`,
        PORT: `${await freeTcpPort()}`,
        COTERIE_RUN_DIR: join(folder, 'run'),
        NEXT_TELEMETRY_DISABLED: '1',
        PM2_HOME: join(folder, 'pm2'),
        PM2_DISABLE_VERSION_CHECK: 'true',
      };
    });

    afterEach(async () => {
      for (const program of programs.splice(0).filter(({ end }) => end === undefined)) {
        attempt(() => process.kill(-program.child.pid!, 'SIGKILL'));
        await program.ended();
      }
      rmSync(folder, { recursive: true, maxRetries: 3 });
    });

    oneOf('frameworks', (variant) => {
      variant('runs under Vitest', async () => {
        await install('vitest@5');
        write({ 'src/jobs.test.ts': `import { test } from 'vitest';${TEST}` });
        assert.match(await run(0, 'vitest', 'run', '--reporter=default'), /job 1 ran here/);
      });

      variant('runs under Jest 30, with and without its flag for ES modules', async () => {
        await install('jest@30 ts-jest@29 typescript@5');
        write({ 'src/jobs.test.ts': TEST });
        const jest = ['jest', '--cacheDirectory=cache', '--reporters=default'];
        assert.match(await run(0, ...jest), /job 1 ran here/);
        assert.match(
          await run(0, 'env', 'NODE_OPTIONS=--experimental-vm-modules', ...jest),
          /job 2 ran here/,
        );
      });

      variant('runs in NestJS, and leaves in its shutdown hook', async () => {
        await install('@nestjs/core@12 @nestjs/common@12');
        write({ 'src/main.ts': NEST });
        await compile();
        const app = start('node', 'dist/main');
        await app.says(/job 1 ran in a child/);
        app.child.kill('SIGTERM');
        await app.ended();
        assert.match(app.said, /^has left$/m);
      });

      variant("runs in PM2's cluster mode, and keeps its data across a reload", async () => {
        await install('pm2@7');
        const main = `import { start, work } from './cluster'; void start().then(work); setInterval(() => undefined, 1000);`;
        // Without the second file, PM2 reports its first start to its maker.
        write({ 'src/main.ts': main, 'pm2/touch': '' });
        await compile();
        const pm2 = start('pm2', 'start', 'dist/main.js', '--instances', '2', '--no-daemon');
        for (const job of [1, 2]) await pm2.says(new RegExp(`job ${job} ran in a child`));
        await run(0, 'pm2', 'reload', 'main');
        for (const job of [3, 4]) await pm2.says(new RegExp(`job ${job} ran in a child`));
        assert.doesNotMatch(pm2.said, /COTERIE_E_/);
      });

      variant('names the setting that Next.js lacks', async () => {
        await install(NEXT_WITH_TYPES);
        write({ ...NEXT, 'next.config.mjs': `export default { ${NO_UPDATE_CHECK} };` });
        await start('next', 'dev', '--hostname', '127.0.0.1').says(/Next.js: serverExternalPackages/);
      });

      for (const command of ['dev', 'start'])
        variant(`runs under next ${command}, with either remedy that its error names`, async () => {
          await install(NEXT_WITH_TYPES);
          await compile();
          const config = `export default { serverExternalPackages: ['coterie'], ${NO_UPDATE_CHECK} };`;
          write({ ...NEXT, 'next.config.mjs': config });
          if (command === 'start') await run(0, 'next', 'build');
          const next = start('next', command, '--hostname', '127.0.0.1');
          await next.says(/job 1 ran here/);
          assert.match(next.said, /refused [^]*list its URL in "engines", or .*thread: 'program'/);
          assert.ok((await fetch(`http://127.0.0.1:${env['PORT']}/`, { method: 'POST' })).ok, next.said);
          await next.says(/job 2 ran in a child/);
        });
    });
  });
}
