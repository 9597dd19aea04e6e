import assert from 'node:assert/strict';
import { execFile, type ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import {
  describeWith,
  freeTcpPort,
  freeUdpPorts,
  killAll,
  launch,
  program,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { KEY, PATIENCE } from '@coterie/test-support/members/member-program';
import { text } from '@coterie/test-support/sources';
import { describeFrameworks } from './frameworks.js';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';

const PAGE = 'docs/building/frameworks.md';

/** An action runs in a further process, which imports the module once more. */
const WITH_ACTION = `
  internal: { done: ({ items }) => items.set('from the action', 1) },
  actions: { work: ({ call }) => call('done') },
  commands: {
    start: ({ after }) => void after(0, 'work'),`;

describeWith([program('setpriv')], 'The recipes for bundlers, with the tarball of a release', function () {
  this.timeout(900_000);
  let folder: string;
  let replicas: ChildProcess[] = [];

  const type = (command: string): Promise<unknown> =>
    promisify(execFile)('bash', ['-ec', command], {
      cwd: folder,
      env: { ...process.env, NEXT_TELEMETRY_DISABLED: '1' },
    });

  const install = (packages: string): Promise<unknown> =>
    type(`npm install --ignore-scripts --prefer-offline --no-audit ${packages}`);

  function write(file: string, code: string): void {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), code);
  }

  /** The listing of a page whose first line names this file. */
  function listing(page: string, file: string): string {
    const all = Array.from(text(page).matchAll(/^```[jt]s\n([^]*?)^```$/gm), ([, code]) => code!);
    return all.find((code) => code.startsWith(`// ${file}\n`)) ?? assert.fail(`${page} lacks ${file}`);
  }

  /** Starts two replicas. Returns a function that posts to one of them, once they no longer answer 503. */
  async function start(
    ...command: string[]
  ): Promise<(replica: number, path: string, ...args: unknown[]) => Promise<unknown>> {
    const MEMBERS = (await freeUdpPorts(2)).map((port) => `127.0.0.1:${port}`).join(' ');
    const ports = [await freeTcpPort(), await freeTcpPort()];
    const log = join(folder, 'log');
    const env = {
      ...process.env,
      MEMBERS,
      KEY,
      TOKEN: KEY,
      COTERIE_RUN_DIR: join(folder, 'run'),
    };
    replicas = ports.map((port) =>
      launch([process.execPath, ...command], { cwd: folder, log, env: { ...env, PORT: `${port}` } }),
    );
    const said = (): string => readFileSync(log, 'utf8');
    for (const port of ports)
      await until(
        () =>
          fetch(`http://127.0.0.1:${port}/readyz`).then(
            ({ status }) => status !== 503,
            () => false,
          ),
        said,
        PATIENCE,
        100,
      );
    return async (replica, path, ...args) => {
      const init = {
        method: 'POST',
        headers: { authorization: `Bearer ${KEY}` },
        body: JSON.stringify(args),
      };
      const response = await fetch(`http://127.0.0.1:${ports[replica]}${path}`, init);
      assert.ok(response.ok, said());
      return response.json();
    };
  }

  before(async () => {
    folder = temporaryFolder('coterie-bundlers-');
    write('package.json', '{ "private": true, "type": "module" }');
    await install(`${releaseTarball()} esbuild@0.28 @types/node@24`);
  });

  afterEach(() => killAll(replicas));
  after(() => rmSync(folder, { recursive: true, force: true }));

  it("runs the manual's service from esbuild, with its actions", async () => {
    const stock = listing('docs/building/engines.md', 'src/stock.ts');
    write(
      'src/stock.ts',
      stock.replace(/\n {2}internal: \{[^]*?\n {2}commands: \{/, WITH_ACTION).replace(/after\(600_000.*/, ''),
    );
    write('src/main.ts', listing('docs/building/member.md', 'src/main.ts'));
    await type(/^npx esbuild src\/main.*/m.exec(text(PAGE))![0]);
    rmSync(join(folder, 'src'), { recursive: true });
    const post = await start('dist/main.js');
    await post(0, '/api/stock/start');
    await until(
      async () => (await post(1, '/api/stock/left', 'from the action')) === 1,
      'the action',
      PATIENCE,
    );
  });

  describeFrameworks(() => folder, install);
});
