import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oneOf } from '@coterie/test-support';
import { COTERIE, MANAGERS, pluginCode, pluginsOf, type Manager } from '../plugin-registry.js';
import { setUp } from './setup.js';

/** Longer than the names that fit into a tar header. */
const LONG = `${'long'.repeat(30)}.js`;

/** Writes the package `@private/NAME` next to its author's other packages, and returns the path of its tarball. */
function pack(
  home: string,
  name: string,
  version: string,
  needs: Record<string, string> = {},
  kind = 'service',
): string {
  const folder = join(home, name);
  const dependencies = Object.entries(needs).map(
    ([other, its]) => [`@private/${other}`, `file:../${other}/private-${other}-${its}.tgz`] as const,
  );
  const json = {
    ...{ name: `@private/${name}`, version, type: 'module', main: 'index.js' },
    dependencies: Object.fromEntries(dependencies),
    ...(kind !== 'library' && {
      peerDependencies: { '@coterie/sdk': '^0.1.0' },
      coterie: { manifest: 1, kind, name, entry: './index.js', sdk: '^0.1.0' },
    }),
  };
  const imports = [`./${LONG}`, ...dependencies.map(([other]) => other)].map((each) => `import '${each}';\n`);
  mkdirSync(join(folder, 'package'), { recursive: true });
  writeFileSync(join(folder, 'package/package.json'), JSON.stringify(json));
  writeFileSync(join(folder, 'package', LONG), '');
  writeFileSync(
    join(folder, 'package/index.js'),
    imports.join('') + (kind === 'library' ? '' : pluginCode(name)),
  );
  const tarball = join(folder, `private-${name}-${version}.tgz`);
  execFileSync('tar', ['czf', tarball, '--format=pax', '-C', folder, 'package']);
  return tarball;
}

describe('Plugins that depend on tarballs, with', function () {
  const place = setUp(this);

  async function daemon(manager: Manager, isWorkspace = false) {
    const { registry, root, project, type } = place(manager, isWorkspace);
    await type(
      `${COTERIE} generate daemon my-daemon --directory .`,
      `cd ${root}`,
      `${MANAGERS[manager].name} install`,
    );
    const add = (...tarballs: string[]): Promise<string> => type(`coterie plugins add ${tarballs.join(' ')}`);
    const running = (): string[] => pluginsOf(project, '@private/');
    return { registry, root, project, type, add, running, home: mkdtempSync(join(registry.folder, 'home-')) };
  }

  oneOf('private plugins', (variant) => {
    for (const [index, manager] of (Object.keys(MANAGERS) as Manager[]).entries())
      variant(`${manager}: are installed together and upgraded, and never come from a registry`, async () => {
        const { registry, root, type, add, running, home } = await daemon(manager, index % 2 === 1);
        pack(home, 'money', '1.0.0', {}, 'library');
        const tax = pack(home, 'tax', '1.0.0', { money: '1.0.0' });
        // This one was sent to an operator, so its path leads nowhere.
        const prices = join(home, 'prices.tgz');
        copyFileSync(pack(home, 'prices', '1.0.0', { tax: '1.0.0' }), prices);
        assert.doesNotMatch(await add(prices, tax), /COTERIE_/);
        assert.deepEqual(running(), ['prices@1', 'tax@1']);

        pack(home, 'money', '1.1.0-rc.1', {}, 'library');
        await assert.rejects(
          add(pack(home, 'stock', '1.0.0', { money: '1.1.0-rc.1' })),
          /only one version of @private\/money.*tax needs 1\.0\.0/,
        );
        pack(home, 'tax', '2.0.0', { money: '1.1.0-rc.1' });
        await add(pack(home, 'prices', '2.0.0', { tax: '2.0.0' }));
        assert.deepEqual(running(), ['prices@2', 'tax@2']);

        rmSync(home, { recursive: true });
        await type('rm -rf node_modules', `cd ${root}`, 'rm -rf node_modules', MANAGERS[manager].frozen);
        await type(`node -e "import('@private/prices')"`);
        assert.match(
          await type(`node -p "require('@private/money/package.json').version"`),
          /^1\.1\.0-rc\.1$/m,
        );
        assert.deepEqual(running(), ['prices@2', 'tax@2']);
        assert.deepEqual(registry.requestsFor('private'), []);
      });
  });

  it('npm 12: are refused with the reason if a dependency is missing, too old, an engine, or still needed', async () => {
    const { project, type, add, running, home } = await daemon('npm 12');
    const before = readFileSync(join(project, 'package.json'), 'utf8');
    const prices = pack(home, 'prices', '1.0.0', { tax: '1.0.0' });
    await assert.rejects(add(prices), /depends on @private\/tax .* is no tarball of that package: name the/);
    pack(home, 'tax', '1.0.0', {}, 'engine');
    await assert.rejects(add(prices), /would then run on this node too/);
    await assert.rejects(add(join(home, 'prices/package')), /add that plugin as a tarball/);
    await assert.rejects(add(pack(home, 'money', '1.0.0', {}, 'library')), /COTERIE_E_NOT_A_PLUGIN/);
    assert.equal(readFileSync(join(project, 'package.json'), 'utf8'), before);

    await add(pack(home, 'tax', '2.0.0'));
    await add(prices);
    assert.deepEqual(running(), ['prices@1', 'tax@2']);
    await assert.rejects(
      add(pack(home, 'prices', '3.0.0', { tax: '3.0.0' })),
      /is no tarball of that package/,
    );
    await assert.rejects(
      type('coterie plugins remove @private/tax'),
      /error: @private\/prices depends on @private\/tax, which this change removes[^]*COTERIE_E_CHANGE_REFUSED/,
    );
    assert.deepEqual(running(), ['prices@1', 'tax@2']);
  });

  it('npm 12: names quorum.retired_engines when an engine is removed, but not for a service', async () => {
    const { type, add, home } = await daemon('npm 12');
    await add(pack(home, 'tax', '1.0.0'));
    assert.doesNotMatch(await type('coterie plugins remove @private/tax'), /retired_engines/);
    assert.match(
      await type('coterie plugins remove @coterie/engine-checkpoints'),
      /quorum\.retired_engines.*: checkpoints$/m,
    );
  });
});
