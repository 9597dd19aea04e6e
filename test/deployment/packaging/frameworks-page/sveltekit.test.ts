import assert from 'node:assert/strict';
import { describeWith, program, rotate } from '@coterie/test-support';
import { commandsOf, Project } from './project.js';
import { assertRanInChildren, assertReloads, reportProcess, Site } from './site.js';

const SECTION = 'Vite and SvelteKit';
const VITE_DEV = 'node_modules/.bin/vite dev --host 127.0.0.1 --port $PORT';
const RELEASES = [
  { kit: 2, adapter: 5, alias: '$lib/server/mail' },
  { kit: 3, adapter: 6, alias: '#lib/server/mail.ts' },
];

for (const { kit, adapter, alias } of rotate('SvelteKit', RELEASES))
  describeWith([program('setpriv')], `The manual's job queue in SvelteKit ${kit}`, function () {
    this.timeout(900_000);
    let project: Project;

    before(async () => {
      project = new Project();
      await project.run(commandsOf(SECTION, 'sv create'), {}, project.parent);
      // The template may be for either release.
      await project.run(
        `npm pkg delete devDependencies.@sveltejs/adapter-auto
        npm pkg set devDependencies.@sveltejs/kit=${kit} 'imports.#lib/*=./src/lib/*'`,
      );
      project.write('tsconfig.json', {
        extends: kit === 2 ? './.svelte-kit/tsconfig.json' : '$app/tsconfig',
        include: ['src', 'vite.config.ts', '.svelte-kit/*.d.ts'],
      });
      project.write('src/routes/+layout.svelte', '<slot />');
      await project.addSharedFiles();
      await project.run(commandsOf(SECTION, 'adapter-node').replace('@5', `@${adapter}`));
      project.copyListings(SECTION);
      project.edit('src/lib/server/jobs.ts', './mail', alias);
    });
    afterEach(() => project.killPrograms());
    after(() => project.remove());

    it('survives a rolling restart, a kill of one replica and a kill of all', async () => {
      const restore = reportProcess(project);
      await project.run(commandsOf(SECTION, 'vite build'));
      restore();
      await project.run('npx tsc --noEmit --strict --skipLibCheck --allowImportingTsExtensions --types node');
      const site = await new Site(project, 'node build').start(3);
      await site.mail('ann');
      assertRanInChildren(site);

      const ids: string[] = [];
      /** Adds jobs whose actions are still running when `fault` begins, and waits until they are done. */
      async function survives(name: string, survivor: number, fault: () => Promise<unknown>): Promise<void> {
        const earlier = site.mails.length;
        site.isMailerStuck = true;
        for (const replica of [0, 1, 2]) ids.push(await site.add(replica, `${name}-${replica}`));
        await site.until(() => site.mails.length >= earlier + 3, 'three running actions');
        site.isMailerStuck = false;
        await fault();
        for (const id of ids) await site.sent(survivor, id);
      }

      await survives('restart', 0, async () => {
        for (const replica of [0, 1, 2]) {
          assert.equal(await site.stopReplica(replica, 'SIGTERM'), 0, site.said);
          ids.push(await site.add((replica + 1) % 3, `without-${replica}`));
          site.startReplica(replica);
          await site.ready();
        }
      });
      assert.doesNotMatch(site.said, /COTERIE_(E_|W_MEMBER_CODE)/);

      await survives('kill', 1, async () => {
        await site.stopReplica(0, 'SIGKILL');
        ids.push(await site.add(2, 'after the kill'));
      });
      site.startReplica(0);
      await site.ready();

      await survives('outage', 2, async () => {
        await Promise.all([0, 1, 2].map((replica) => site.stopReplica(replica, 'SIGKILL')));
        for (const replica of [0, 1, 2]) site.startReplica(replica);
        await site.ready();
      });
      // Each job has reached the mail service, and its repetitions have had the same key.
      const recipients = site.mails.map(({ body }) => body.split(' from ')[0]);
      assert.equal(new Set(recipients).size, ids.length + 1);
      assert.equal(new Set(site.mails.map(({ key }) => key)).size, ids.length + 1);
    });

    it('runs the new code after an edit under vite dev', async () => {
      await assertReloads(project, await new Site(project, VITE_DEV).start(1));
    });

    it('runs a plain join under vite dev, and warns only once the engine is edited', async () => {
      const restores = [
        project.edit('src/lib/server/member.ts', "process.env.NODE_ENV === 'development'", 'false'),
        // Node.js itself has to load the engine.
        project.edit('src/lib/server/jobs.ts', alias, './mail.ts'),
      ];
      try {
        const site = await new Site(project, VITE_DEV).start(1);
        assert.equal(await site.mail('ann'), 'Welcome, ann');
        assert.doesNotMatch(site.said, /COTERIE_/);
        restores.push(project.edit('src/lib/server/mail.ts', 'Welcome', 'Hello'));
        await site.until(
          async () => (await site.mail('bob'), site.said.includes('COTERIE_W_MEMBER_CODE')),
          'the warning',
        );
      } finally {
        for (const restore of restores) restore();
      }
    });

    it('names the plugin if the build has merged the engine into the server', async () => {
      // Without routes, only the hooks import the engine.
      await project.run('rm -r src/routes/jobs src/routes/readyz');
      const restore = project.edit('vite.config.ts', ', engines]', ']');
      await project.run(commandsOf(SECTION, 'vite build'));
      const merged = new Site(project, 'node build');
      await merged.launch(1);
      await merged.replicas[0]!.says(/a bundler has merged .* For Vite, add the plugin/);

      restore();
      await project.run(commandsOf(SECTION, 'vite build'));
      const separate = new Site(project, 'node build');
      await separate.launch(1);
      await separate.replicas[0]!.says(/Listening on/);
    });
  });
