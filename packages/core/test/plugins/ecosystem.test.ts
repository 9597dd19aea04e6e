import assert from 'node:assert/strict';
import { definePlugin, extend, extensionPoint, type Plugin, provide, token } from '@coterie/contract';
import { ManualTime } from '@coterie/test-support';
import { type LoadResult, loadPlugins } from '../../dist/plugins/load.js';
import { planPlugins, type PluginPlan } from '../../dist/plugins/plan.js';
import { fakeFiles, type Json, manifest, project, sdk } from './packages.js';

const service = (name: string, more: Json = {}): Json =>
  manifest({ kind: 'service', name, service: undefined, ...more });
const engine = (name: string, number: number, more: Json = {}): Json =>
  manifest({ name, service: { number }, ...more });

/** An installed package that the project does not list. */
function installed(name: string, json: Json): Record<string, string | Json> {
  const folder = `/app/node_modules/${name}`;
  return {
    [`${folder}/package.json`]: { name, version: '1.0.0', ...json },
    [`${folder}/dist/plugin.js`]: '',
  };
}

function plan(
  listed: Record<string, Json | undefined>,
  more: Record<string, string | Json> = {},
  coterie?: Json,
): PluginPlan {
  const tree = project(listed, more);
  tree['/app/package.json'] = { ...(tree['/app/package.json'] as Json), coterie };
  return planPlugins('/app', sdk, fakeFiles(tree));
}

const names = ({ order }: PluginPlan): string[] => order.map(({ packageName }) => packageName);
const problems = (found: Pick<PluginPlan, 'problems'>): string =>
  found.problems.map(({ code, message }) => `${code} ${message}`).join('\n');

describe('A plugin that depends on another', () => {
  const user = (more: Json = {}): Record<string, string | Json> =>
    installed('user', { coterie: engine('user', 2000, more), dependencies: { base: '*' } });

  it('brings a service, and the services of that', () => {
    const found = plan(
      { user: undefined },
      {
        ...user({ requires: ['base@1'] }),
        ...installed('base', {
          coterie: service('base', { provides: ['base@1'] }),
          peerDependencies: { deep: '*' },
        }),
        ...installed('deep', { coterie: service('deep'), dependencies: { user: '*' } }),
      },
    );
    assert.deepEqual([names(found).toSorted(), problems(found)], [['base', 'deep', 'user'], '']);
    assert.ok(names(found).indexOf('base') < names(found).indexOf('user'));
  });

  it('brings an engine only for a capability that it requires, and that no listed plugin has', () => {
    const base = installed('base', { coterie: engine('base', 2001, { provides: ['base@1'] }) });
    const client = plan({ user: undefined }, { ...user(), ...base });
    assert.deepEqual([names(client), client.order[0]!.unusedDependencies], [['user'], ['base']]);
    const needy = { ...user({ requires: ['base@1'] }), ...base };
    assert.deepEqual(names(plan({ user: undefined }, needy)), ['base', 'user']);
    const other = engine('other', 2002, { provides: ['base@1'] });
    assert.deepEqual(names(plan({ user: undefined, other }, needy)), ['other', 'user']);
  });
});

describe('A plugin that cannot import the SDK', () => {
  it('is named with the command that mends it', () => {
    const tree = project(
      { user: undefined },
      installed('user', { coterie: service('user'), peerDependencies: { '@coterie/sdk': '*' } }),
    );
    assert.equal(problems(planPlugins('/app', sdk, fakeFiles(tree))), '');
    delete tree[`${sdk.directory}/package.json`];
    assert.match(
      problems(planPlugins('/app', sdk, fakeFiles(tree))),
      /^COTERIE_W_SDK_MISSING .*"npx coterie plugins add user"/,
    );
  });
});

describe('A fork of a plugin of ours', () => {
  const both = { '@coterie/engine-sam': engine('sam', 64), '@acme/sam': engine('sam', 64) };

  it('is refused unless the owner has chosen it, and then runs in its place', () => {
    assert.match(
      problems(plan({ '@acme/sam': both['@acme/sam'] })),
      /^COTERIE_E_PLUGIN_RESERVED .*"replace"/,
    );
    const chosen = plan(both, {}, { replace: { '@coterie/engine-sam': '@acme/sam' } });
    assert.deepEqual([names(chosen), problems(chosen)], [['@acme/sam'], '']);
  });

  it('has to be installed, so that no daemon runs without either', () => {
    const found = plan(
      { '@coterie/engine-sam': both['@coterie/engine-sam'] },
      {},
      { replace: { '@coterie/engine-sam': '@acme/sma' } },
    );
    assert.deepEqual(names(found), []);
    assert.match(
      problems(found),
      /^COTERIE_E_PLUGIN_CHOICE @acme\/sma.* is to replace @coterie\/engine-sam, but is no installed/,
    );
  });

  it('has to be chosen in an object', () => {
    assert.match(
      problems(plan({}, {}, { replace: ['@acme/sam'] })),
      /^COTERIE_E_PLUGIN_CHOICE .*coterie.replace must be an object/,
    );
  });
});

describe('Two providers of one token', () => {
  const Mail = token<string>('Mail');
  const Routes = extensionPoint<string>('Routes');
  const provider = definePlugin({
    provides: [provide(Mail, { useValue: '' }), extend(Routes, { useValue: '' })],
  });

  function load(providers: Record<string, string> = {}, plugin: Plugin = provider): Promise<LoadResult> {
    const time = new ManualTime();
    const ports = { importModule: () => Promise.resolve({ plugin }), timers: time, clock: time };
    return loadPlugins(plan({ smtp: service('smtp'), ses: service('ses') }).order, ports, providers);
  }

  const providersOf = ({ plugins }: LoadResult, wanted: symbol): string[] =>
    plugins.flatMap(({ plugin, packageName }) =>
      plugin.provides.some((each) => each.token === wanted) ? packageName : [],
    );

  it('are refused with both names, unlike those of an extension point', async () => {
    const loaded = await load();
    assert.match(
      problems(loaded),
      /^COTERIE_E_PLUGIN_PROVIDERS smtp.* Mail, as does ses; .*\{"Mail":"smtp"\}\.$/,
    );
  });

  it('are accepted once the owner has chosen', async () => {
    const loaded = await load({ Mail: 'ses' });
    assert.deepEqual([loaded.problems, loaded.warnings], [[], []]);
    assert.deepEqual([providersOf(loaded, Mail), providersOf(loaded, Routes)], [['ses'], ['ses', 'smtp']]);
  });

  it('are refused with a choice that does not fit', async () => {
    assert.match(
      problems(await load({ Mail: 'sse' })),
      /^COTERIE_E_PLUGIN_CHOICE sse.*only ses and smtp can provide that/,
    );
    assert.match(
      problems(await load({ Mial: 'ses' })),
      /^COTERIE_E_PLUGIN_CHOICE ses.*no plugin provides that/,
    );
  });

  it('have to provide something, if their kind is service', async () => {
    assert.match(
      problems(await load({}, definePlugin({}))),
      /^COTERIE_E_PLUGIN_MISMATCH ses.*provides nothing/,
    );
  });
});
