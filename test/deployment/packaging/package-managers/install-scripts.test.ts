import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COTERIE, MANAGERS, pluginCode, pluginsOf } from '../plugin-registry.js';
import { setUp } from './setup.js';

describe("A plugin's install script", function () {
  const place = setUp(this);

  for (const manager of ['npm 12', 'pnpm 10', 'pnpm 12'] as const)
    it(`runs with ${manager} after the approval that the refusal names`, async () => {
      const { registry, project, type } = place(manager, false);
      const { name } = MANAGERS[manager];
      const [, tarball] = ['remote', 'local'].map((plugin) =>
        registry.publish(
          plugin,
          '1.0.0',
          { scripts: { postinstall: 'touch built.js' } },
          `import './built.js';\n${pluginCode(plugin)}`,
        ),
      );
      await type(`${COTERIE} generate daemon my-daemon --directory .`, `${name} install`);
      const add = `coterie plugins add @acme/remote ${tarball}`;
      const refusal = await type(add).catch(String);
      const entries = /blocked install scripts\. .* add (.*) to "allow/.exec(refusal)?.[1];
      assert.ok(entries, refusal);
      const [file, before, after] =
        name === 'npm'
          ? ['package.json', '{', `{ "allowScripts": { ${entries} },`]
          : ['pnpm-workspace.yaml', 'allowBuilds:', ['allowBuilds:', ...entries.split(', ')].join('\n  ')];
      writeFileSync(join(project, file), readFileSync(join(project, file), 'utf8').replace(before, after));
      await type(add);
      assert.deepEqual(pluginsOf(project), ['local@1', 'remote@1']);
    });
});
