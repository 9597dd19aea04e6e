import assert from 'node:assert/strict';
import { describeWith, program } from '@coterie/test-support';
import { commandsOf, Project } from './project.js';
import { assertRanInChildren, assertReloads, reportProcess, Site } from './site.js';

const SECTION = 'Next.js';
const NEXT_DEV = 'node_modules/.bin/next dev --hostname 127.0.0.1';

/** What the server modules of a Next.js application commonly do when they load. */
const SERVER_MODULE = `import 'server-only';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import legacy from './legacy.cjs';

const __filename = fileURLToPath(import.meta.url);
if (!legacy || !createRequire(__filename)) throw new Error('the module has no location');
`;

describeWith([program('setpriv')], "The manual's job queue in Next.js", function () {
  this.timeout(900_000);
  let project: Project;

  before(async () => {
    project = new Project();
    project.write('package.json', { private: true });
    project.write('tsconfig.json', {
      compilerOptions: { strict: true, target: 'es2023', paths: { '@/*': ['./src/*'] } },
    });
    await project.run(
      'npm install next@16 react@19 react-dom@19 typescript@5 @types/react@19 @types/node@24',
    );
    await project.addSharedFiles();
    await project.run(commandsOf(SECTION, 'npm install'));
    project.copyListings(SECTION);
    project.edit('src/lib/server/jobs.ts', './mail', '@/lib/server/mail');
    project.write(
      'src/lib/server/legacy.cjs',
      "module.exports = require('node:path').relative(__dirname, __filename);",
    );
    project.edit('src/lib/server/mail.ts', 'export async', `${SERVER_MODULE}\nexport async`);
    // Next.js must not look for updates.
    project.edit('next.config.mjs', 'default {', 'default { experimental: { agentUpgrade: false },');
  });
  afterEach(() => project.killPrograms());
  after(() => project.remove());

  it('runs the new code after an edit under next dev', async () => {
    await assertReloads(project, await new Site(project, NEXT_DEV).start(1));
  });

  it('warns under next dev if a member that joins only once runs the earlier code of an edited engine', async () => {
    await project.run(commandsOf(SECTION, 'next build').replace('npx next build', ''));
    const restores = [
      project.edit('src/lib/server/member.ts', "process.env.NODE_ENV === 'development'", 'false'),
    ];
    try {
      const site = await new Site(project, NEXT_DEV).start(1);
      assert.equal(await site.mail('ann'), 'Welcome, ann');
      assert.doesNotMatch(site.said, /COTERIE_/);
      restores.push(project.edit('src/lib/server/jobs.ts', "'send', job, to", "'send', job, to.trim()"));
      await site.until(
        async () => (await site.mail('bob'), site.said.includes('COTERIE_W_MEMBER_CODE')),
        'the warning',
      );
    } finally {
      for (const restore of restores) restore();
    }
  });

  it('runs from the standalone folder alone, and keeps its jobs across a restart', async () => {
    reportProcess(project);
    await project.run(commandsOf(SECTION, 'next build'));
    await project.run('mv .next/standalone ..; rm -r .next engines node_modules src');
    const site = await new Site(project, 'node ../standalone/server.js').start(2);
    const id = await site.add(0, 'ann');
    await site.sent(1, id);
    assertRanInChildren(site);
    for (const replica of [0, 1]) await site.stopReplica(replica, 'SIGTERM');
    for (const replica of [0, 1]) site.startReplica(replica);
    await site.ready();
    await site.sent(0, id);
    assert.doesNotMatch(site.said, /COTERIE_(E_|W_MEMBER_CODE)/);
  });
});
