import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freeUdpPort, ROOT } from '@coterie/test-support';
import { Walkthrough } from '@coterie/test-support/manual/walkthrough';
import { MemberProject } from '@coterie/test-support/members/member-program';
import { RELEASED_DEPENDENCIES } from '@coterie/test-support/projects/listed-daemon';
import { files, text } from '@coterie/test-support/sources';
import { documentedImports } from './documented-imports.js';
import { packHello } from './hello-plugin.js';
import { User } from './user.js';

const DEMONSTRATION = 'npx coterie dev --exit-after-demo';
const COMMIT = [
  'git init -q',
  'git add -A',
  'git -c user.name=test -c user.email=test@localhost commit -qm All',
];
const SHOWN = /the same order everywhere/;

describe('A user without privileges, with a clone and without a registry that has the packages', function () {
  this.timeout(600_000);
  let user: User;
  let clone: string;

  before(async () => {
    user = new User();
    clone = user.folder('clone');
    for (const path of files(/./)) {
      mkdirSync(dirname(join(clone, path)), { recursive: true });
      cpSync(join(ROOT, path), join(clone, path), { verbatimSymlinks: true });
    }
    user.own(clone);
    await user.type(clone, ...COMMIT);
  });
  after(() => user.remove());

  it('is told to wait for npm start by npx coterie, each time', async () => {
    for (const time of ['first', 'second'])
      await assert.rejects(user.type(clone, 'npx coterie status'), { stderr: /not built yet/ }, time);
  });

  it('sees a cluster after npm start, which leaves the check of types to the next build', async () => {
    const wrong = join(clone, 'packages/contract/src/wrong.ts');
    writeFileSync(wrong, "export const wrong: number = 'text';\n");
    assert.match(await user.type(clone, 'npm start -- --exit-after-demo'), SHOWN);
    await assert.rejects(user.type(clone, 'npx tsc -b packages/sdk'), { stdout: /wrong\.ts.*TS2322/ });
    rmSync(wrong);
  });

  it('has a working npx coterie then', async () => {
    assert.match(await user.type(clone, 'npx coterie --version'), /^@coterie\/cli\//);
  });

  it('packs the packages, and runs a cluster with the tarballs elsewhere', async () => {
    const tarballs = user.folder('tarballs');
    await user.type(clone, `npm pack --workspace packages --pack-destination ${tarballs}`);
    const project = user.folder('from-tarballs');
    assert.match(await user.type(project, `npm install ${tarballs}/*.tgz`, DEMONSTRATION), SHOWN);
  });

  it('installs these tarballs into the unchanged daemon project of release 8205474, as that release says', async () => {
    const project = user.folder('released');
    const dependencies = Object.fromEntries(
      RELEASED_DEPENDENCIES.map((name) => [`@coterie/${name}`, '^0.1.0']),
    );
    writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, dependencies }));
    const install = `npm install --no-save ${join(user.home, 'tarballs')}/*.tgz`;
    assert.match(await user.type(project, install, `${DEMONSTRATION} --encrypt`), SHOWN);
  });

  it('generates a daemon, and runs it with the commands that the generator names', async () => {
    const next = named(
      await user.type(clone, 'npx coterie generate daemon my-daemon --directory ../my-daemon'),
    );
    assert.match(next, /npm run dev\n$/);
    assert.match(await user.type(clone, next.replace('npm run dev', DEMONSTRATION)), SHOWN);
    const daemon = join(clone, '../my-daemon');
    assert.deepEqual(
      readdirSync(daemon).filter((name) => name.endsWith('.tgz')),
      [],
    );
    // A later installation finds the packages too, and the copy of the generator has its templates.
    await user.type(daemon, 'npm install', 'npx coterie generate engine another --yes');
  });

  it('gets from an empty folder and the git URL to a method on three nodes with four commands', async () => {
    const project = user.folder('from-git');
    const [, beginning = ''] =
      /^## 1\. Four commands\n([^]*?)^## /m.exec(text('docs/start/tutorial.md')) ?? [];
    const page = join(user.home, 'four-commands.md');
    writeFileSync(page, beginning.replace('git+URL', `git+file://${clone}`));
    const walk = new Walkthrough(page, project, user.environment, user.identity);
    try {
      const typed = await walk.walk();
      const commands = typed.flatMap(({ commands }) => commands.trim().split('\n'));
      assert.equal(commands.length, 4);
      assert.equal(typed.at(-1)!.output, 'true\n');
      for (const node of [2, 3])
        assert.equal(
          await user.type(project, `npx coterie call limiter take a 1 600000 --node ${node}`),
          `${node === 2}\n`,
        );
    } finally {
      await walk.end();
    }
  });

  it('has a whole installation there: a cluster, members, and a generated engine that passes its tests', async () => {
    const project = join(user.home, 'from-git');
    assert.match(await user.type(project, DEMONSTRATION), SHOWN);
    await assertDurable(project);
    await assertFailover(project);
    await assertLocalEngine(project);
    assert.match(await user.type(project, 'cd limiter', 'npm test'), / passing \(/);
  });

  it('imports everything that the docs use from that one package', () =>
    importAll(join(user.home, 'from-git')));

  it('adds a plugin there, which gets the SDK of that package', async () => {
    const project = join(user.home, 'from-git');
    await user.type(project, `npx coterie plugins add ${await packHello(user)}`);
    const options = `cluster: 'one', members: ['127.0.0.1:${await freeUdpPort()}'], key: false, log() {}`;
    writeFileSync(
      join(project, 'hello.mjs'),
      `import { join } from 'coterie';\nawait (await join({ ${options}, engines: ['hello'] })).close();`,
    );
    assert.equal(await user.type(project, 'node hello.mjs'), 'hello\n');
  });

  it('shares generated projects with a colleague, who has neither their folder nor the cache', async () => {
    const origin = join(user.home, 'from-git');
    const colleague = new User();
    try {
      const kinds = ['engine', 'transport', 'daemon'];
      for (const kind of kinds) {
        await user.type(
          origin,
          `npx coterie generate ${kind} our-${kind} --yes`,
          `cd our-${kind}`,
          'npm install',
          ...COMMIT,
        );
        await colleague.type(colleague.home, `git clone -q ${origin}/our-${kind}`);
      }
      rmSync(origin, { recursive: true });
      const type = (kind: string, ...commands: string[]) =>
        colleague.type(join(colleague.home, `our-${kind}`), ...commands);
      for (const kind of ['engine', 'transport'])
        assert.match(await type(kind, 'npm ci', 'npm test'), / [1-9]\d* passing \(/);
      await type('daemon', 'npm ci', 'npm test');

      await type('engine', 'npm pack --pack-destination ../our-daemon/vendor');
      await type('daemon', 'npm install ./vendor/our-engine-0.1.0.tgz', 'npm ci --omit=dev', 'npm test');
      const plugins = await type('daemon', 'npm run plugins');
      for (const name of ['our-engine', 'locks', 'checkpoints'])
        assert.match(plugins, new RegExp(`^${name} +engine`, 'm'));
      assert.doesNotMatch(plugins, /COTERIE_/);
      assert.match(await type('daemon', DEMONSTRATION), SHOWN);
      await assert.rejects(type('daemon', 'echo } >>corosync.conf', 'npm test'), /COTERIE_E_CONFIG/);
    } finally {
      colleague.remove();
    }
  });

  it('installs the git URL with pnpm, after adding the lines that it prints', async () => {
    const project = user.folder('from-git-with-pnpm');
    const add = `npx --yes pnpm@10 add git+file://${clone}`;
    await user.type(project, 'echo {} >package.json', `${add} | grep -A1 ^onlyBuilt >../lines`);
    await user.type(project, 'mv ../lines pnpm-workspace.yaml', add);
    assert.match(
      await user.type(project, 'node_modules/.bin/coterie plugins --installed'),
      /^locks +engine/m,
    );
    await assertDurable(project);
    await assertFailover(project);
    await importAll(project);
  });

  async function importAll(project: string): Promise<void> {
    writeFileSync(join(project, 'imports.mjs'), documentedImports());
    await user.type(project, 'node imports.mjs');
  }
});

/** A table outlives its only member. */
async function assertDurable(project: string): Promise<void> {
  const app = new MemberProject(project);
  const code = `import { CheckpointsClient, join } from 'coterie';
const member = await join({ cluster: 'alone', members: ['127.0.0.1:${await freeUdpPort()}'], key: false, folder: 'state' });
const table = await (await CheckpointsClient.connect(member)).open('t', { durable: true });
console.log('found', (await table.status()).entries);
await table.set('k', new Uint8Array(1));
await member.close();`;
  try {
    writeFileSync(join(app.folder, 'app.mjs'), code);
    for (const entries of [0, 1]) {
      const life = app.run(process.execPath, 'app.mjs');
      await life.says(new RegExp(`^found ${entries}$`, 'm'));
      assert.equal(await life.ended(), 0, life.said);
    }
  } finally {
    await app.remove();
  }
}

/** Runs the engine of docs/reference/member-reference.md, which imports from the root package. */
async function assertLocalEngine(project: string): Promise<void> {
  const app = new MemberProject(project);
  const [, engine, program] = /^```js\n(\/\/ tally\.mjs\n[^]*?)^```\n\n```js\n([^]*?)^```$/m.exec(
    text('docs/reference/member-reference.md'),
  )!;
  try {
    writeFileSync(join(app.folder, 'tally.mjs'), engine!);
    const options = `const members = ['127.0.0.1:${await freeUdpPort()}'], key = false;\n`;
    writeFileSync(join(app.folder, 'app.mjs'), `${options}${program}await member.close();`);
    const life = app.run(process.execPath, 'app.mjs');
    assert.equal(await life.ended(), 0, life.said);
    assert.match(life.said, /^5$/m);
  } finally {
    await app.remove();
  }
}

/** Runs the recipe for a leader as it is printed, in three terminals. */
async function assertFailover(project: string): Promise<void> {
  const app = new MemberProject(project);
  try {
    writeFileSync(
      join(app.folder, 'app.mjs'),
      /^```js\n(\/\/ app\.mjs\n[^]*?)^```$/m.exec(text('docs/building/recipes.md'))![1]!,
    );
    let terminals = [1, 2, 3].map(() => app.run(process.execPath, 'app.mjs'));
    for (const what of ['a leader', 'another leader']) {
      const leader = () => terminals.find(({ said }) => /^member \d leads$/m.test(said));
      await app.until(() => leader() !== undefined, what);
      const found = leader()!;
      found.child.kill('SIGINT');
      assert.equal(await found.ended(), 'SIGINT');
      terminals = terminals.filter((terminal) => terminal !== found);
    }
  } finally {
    await app.remove();
  }
}

/** The next commands for the user, at the end of what the generator prints. */
function named(said: string): string {
  const [, next] = /\nNext:\n([^]*)$/.exec(said) ?? [];
  assert.ok(next, said);
  return next;
}
