import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  freeTcpPort,
  freeUdpPort,
  freeUdpPorts,
  killAll,
  launch,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { KEY } from '@coterie/test-support/members/member-program';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';

const [install, program, addPlugin] = listingsOf('docs/reference/web.md').map(({ code }) => code);

describe('The web adapters in a new project with the tarball', function () {
  this.timeout(600_000);
  const replicas: ChildProcess[] = [];
  let folder: string;
  let cwd: string;
  let log: string;
  let registry: LocalRegistry;

  before(async () => {
    folder = temporaryFolder('coterie-web-');
    registry = await new LocalRegistry(folder).start();
    [cwd, log] = [join(folder, 'my-app'), join(folder, 'log')];
    await registry.type(
      folder,
      `mkdir my-app && cd my-app && npm init -y && npm install ${releaseTarball()}`,
    );
  });

  afterEach(() => killAll(replicas.splice(0)));
  after(() => {
    registry.stop();
    rmSync(folder, { recursive: true });
  });

  it('are not loaded by the main entry, which needs none of their libraries', async () => {
    writeFileSync(
      join(cwd, 'loaded.mjs'),
      `import { Session } from 'node:inspector';
      await import(process.argv[2]);
      const session = new Session();
      session.connect();
      session.on('Debugger.scriptParsed', ({ params }) => console.log(params.url));
      session.post('Debugger.enable');`,
    );
    assert.doesNotMatch(await registry.type(cwd, 'node loaded.mjs coterie'), /(dist|@coterie)\/web\//);
    assert.match(await registry.type(cwd, 'node loaded.mjs coterie/web'), /@coterie\/web\//);
  });

  it("run the manual's listing beside the latest libraries, and its replicas share a session and a cache", async () => {
    await registry.type(cwd, install!);
    writeFileSync(join(cwd, 'app.mjs'), program!);
    const MEMBERS = (await freeUdpPorts(2)).map((port) => `127.0.0.1:${port}`).join(' ');
    const ports = [await freeTcpPort(), await freeTcpPort()];
    for (const port of ports) {
      const env = { ...process.env, MEMBERS, KEY, SECRET: KEY, PORT: `${port}` };
      replicas.push(launch([process.execPath, 'app.mjs'], { cwd, env, log }));
    }
    const [one, two] = ports.map((port) => `http://127.0.0.1:${port}/`) as [string, string];
    for (const url of [one, two])
      await until(
        () =>
          fetch(url).then(
            ({ ok }) => ok,
            () => false,
          ),
        () => readFileSync(log, 'utf8'),
        60_000,
      );
    const first = await fetch(one);
    const { since } = (await first.json()) as { since: number };
    const second = await fetch(two, { headers: { cookie: first.headers.get('set-cookie')! } });
    assert.deepEqual(await second.json(), { visits: 2, since });
  });

  it('can be required, and have types', async () => {
    const entries = ['', '/keyv', '/rate-limit', '/session', '/socket.io'];
    const required = entries.map((entry) => `...Object.keys(require('coterie/web${entry}'))`).join();
    assert.equal(
      await registry.type(cwd, `node -p "[${required}].join(' ')"`),
      'web KeyvStore RateLimitStore SessionStore createAdapter\n',
    );
    writeFileSync(
      join(cwd, 'typed.mts'),
      `${entries.map((entry) => `import 'coterie/web${entry}';`).join('\n')}
      import { SessionStore } from 'coterie/web/session';
      export const count: number = await new SessionStore({}, { ttl: 60 }).length();
      // @ts-expect-error
      new SessionStore({}, { ttl: '60' });`,
    );
    const paths = { 'express-session': [join(ROOT, 'node_modules/@types/express-session/index.d.ts')] };
    const compilerOptions = { module: 'nodenext', strict: true, noEmit: true, skipLibCheck: true, paths };
    writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['typed.mts'] }));
    await registry.type(cwd, `${join(ROOT, 'node_modules/.bin/tsc')} >&2`);
  });

  it('run in a daemon once they are added, durable if the operator says so', async () => {
    const plugins = (): Promise<string> => registry.type(cwd, 'npx coterie plugins --installed');
    assert.doesNotMatch(await plugins(), /^web /m);
    await registry.type(cwd, addPlugin!);
    assert.match(await plugins(), /^web +engine/m);
    assert.doesNotMatch(await plugins(), /COTERIE_/);

    const quorum = 'quorum {\n  provider: corosync_votequorum\n}\n';
    writeFileSync(join(cwd, 'corosync.conf'), minimalConf(await freeUdpPort()) + quorum);
    writeFileSync(
      join(cwd, 'count.mjs'),
      `import { RateLimitStore } from 'coterie/web/rate-limit';
      console.log((await new RateLimitStore({ runDir: 'run' }).increment('ann')).totalHits);`,
    );
    const command = [
      'node_modules/.bin/coteried',
      '-f',
      '-c',
      'corosync.conf',
      '--run-dir',
      'run',
      '--state-dir',
      'state',
    ];
    for (const expected of ['1\n', '2\n']) {
      const log = join(folder, `daemon-${expected.trim()}`);
      replicas.push(launch(command, { cwd, log }));
      await until(
        () => readFileSync(log, 'utf8').includes('ready for clients'),
        () => readFileSync(log, 'utf8'),
        60_000,
      );
      assert.equal(await registry.type(cwd, 'node count.mjs'), expected);
      await killAll(replicas.splice(0));
    }
    appendFileSync(join(cwd, 'corosync.conf'), 'system {\n  memory_engines: web\n}\n');
    replicas.push(launch(command, { cwd, log }));
    await until(
      () => /would be ignored.*system\.memory_engines/.test(readFileSync(log, 'utf8')),
      () => readFileSync(log, 'utf8'),
      60_000,
    );
    assert.match(
      await registry.type(cwd, 'COTERIE_RUN_DIR=run npx coterie status || true'),
      /system\.memory_engines/,
    );
  });
});
