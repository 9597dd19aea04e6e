import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, oneOf } from '@coterie/test-support';
import { Walkthrough } from '@coterie/test-support/manual/walkthrough';
import { text } from '@coterie/test-support/sources';
import { packHello } from '../hello-plugin.js';
import { User } from '../user.js';
import { COMMIT, DEMONSTRATION, SHOWN, cloneFor } from './clone.js';
import { assertDurable, assertFailover, importAll } from './programs.js';

export function describeGitUrl(): void {
  describe('A user without privileges, with a git URL and without a registry that has the packages', function () {
    this.timeout(900_000);
    let user: User;
    let clone: string;

    before(async () => {
      user = new User();
      clone = await cloneFor(user);
    });
    after(() => user.remove());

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

    oneOf('uses of a git URL', (variant) => {
      variant(
        'has a whole installation there: a cluster, members, a generated engine, all imports of the docs, and plugins',
        async () => {
          const project = join(user.home, 'from-git');
          assert.match(await user.type(project, DEMONSTRATION), SHOWN);
          await assertDurable(project);
          await assertFailover(project);
          assert.match(await user.type(project, 'cd limiter', 'npm test'), / passing \(/);
          await importAll(user, project);

          // A plugin gets the SDK of that package.
          await user.type(project, `npx coterie plugins add ${await packHello(user)}`);
          const options = `cluster: 'one', members: ['127.0.0.1:${await freeUdpPort()}'], key: false, folder: false, log() {}`;
          writeFileSync(
            join(project, 'hello.mjs'),
            `import { join } from 'coterie';\nawait (await join({ ${options}, engines: ['hello'] })).close();`,
          );
          assert.equal(await user.type(project, 'node hello.mjs'), 'hello\n');
        },
      );

      variant(
        'shares generated projects with a colleague, who has neither their folder nor the cache',
        async () => {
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
            await type(
              'daemon',
              'npm install ./vendor/our-engine-0.1.0.tgz',
              'npm ci --omit=dev',
              'npm test',
            );
            const plugins = await type('daemon', 'npm run plugins');
            for (const name of ['our-engine', 'locks', 'checkpoints'])
              assert.match(plugins, new RegExp(`^${name} +engine`, 'm'));
            assert.doesNotMatch(plugins, /COTERIE_/);
            assert.match(await type('daemon', DEMONSTRATION), SHOWN);
            await assert.rejects(type('daemon', 'echo } >>corosync.conf', 'npm test'), /COTERIE_E_CONFIG/);
          } finally {
            colleague.remove();
          }
        },
      );
    });
  });
}
