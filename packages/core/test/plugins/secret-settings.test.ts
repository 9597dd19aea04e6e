import assert from 'node:assert/strict';
import { defineEngine } from '@coterie/sdk/define';
import { ManualTime } from '@coterie/test-support';
import { loadPlugins } from '../../dist/plugins/load.js';
import { planPlugins } from '../../dist/plugins/plan.js';
import { fakeFiles, manifest, project, sdk } from './packages.js';

describe("A setting that the schema in a plugin's package marks as secret", () => {
  async function load(secrets: 'password'[]): Promise<{ plugins: number; problems: string[] }> {
    const plugin = defineEngine({
      name: 'counter',
      service: 1027,
      tables: {},
      settings: { password: '' },
      secrets,
      commands: {},
    });
    const schema = { type: 'object', properties: { password: { type: 'string', 'x-secret': true } } };
    const files = project(
      { counter: manifest({ ...plugin.manifest, config: './config.schema.json' }) },
      { '/app/node_modules/counter/config.schema.json': schema },
    );
    const plan = planPlugins('/app', sdk, fakeFiles(files));
    assert.deepEqual(plan.problems, []);
    const time = new ManualTime();
    const ports = { importModule: () => Promise.resolve({ plugin }), timers: time, clock: time };
    const { plugins, problems } = await loadPlugins(plan.order, ports);
    return { plugins: plugins.length, problems: problems.map(({ code }) => code) };
  }

  it('keeps the plugin from loading if its engine takes that setting for an ordinary one', async () =>
    assert.deepEqual(await load([]), { plugins: 0, problems: ['COTERIE_E_CONFIG_VALUE'] }));

  it('is accepted if the engine names it as a secret too', async () =>
    assert.deepEqual(await load(['password']), { plugins: 1, problems: [] }));
});
