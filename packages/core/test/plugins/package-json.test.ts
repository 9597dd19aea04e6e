import assert from 'node:assert/strict';
import { planPlugins, type PluginPlan } from '../../dist/plugins/plan.js';
import { fakeFiles, type Json, manifest, sdk } from './packages.js';

const service = (name: string, more: Json = {}): Json => ({
  version: '1.0.0',
  coterie: manifest({ kind: 'service', name, service: undefined }),
  ...more,
});

/** @param packages the package.json of each, by its path below node_modules */
function plan(own: string | Json, packages: Record<string, string | Json> = {}): PluginPlan {
  const tree: Record<string, string | Json> = { '/app/package.json': own };
  for (const [path, json] of Object.entries(packages)) {
    tree[`/app/node_modules/${path}/package.json`] = json;
    tree[`/app/node_modules/${path}/dist/plugin.js`] = '';
  }
  return planPlugins('/app', sdk, fakeFiles(tree));
}

/** Asserts which plugins start, and the only warning. */
function assertStarts({ order, problems }: PluginPlan, names: string[], warning?: RegExp): void {
  assert.deepEqual(order.map(({ packageName }) => packageName).toSorted(), names);
  if (warning === undefined) return assert.deepEqual(problems, []);
  assert.deepEqual(
    problems.map(({ severity }) => severity),
    ['warning'],
  );
  assert.match(problems[0]!.message, warning);
}

const needs = (dependencies: Json): Json => ({ dependencies });

describe('A package.json that cannot be parsed', () => {
  for (const [what, text, expected] of [
    ['a trailing comma', '{\n "a": 1,\n}', 'is not valid JSON: Expected double-quoted property name'],
    [
      'a secret without quotes',
      '{"a":\n hunter2}',
      'is not valid JSON: Unexpected text outside double quotes',
    ],
    ['UTF-16 without a byte order mark', '{\0}\0', 'is not text in UTF-8'],
    ['an array', '[]', 'is not a JSON object'],
  ] as const)
    it(`is refused for ${what}, in a project and in a plugin`, () => {
      for (const { problems } of [plan(text), plan(needs({ tax: '*' }), { tax: text })]) {
        assert.deepEqual(
          problems.map(({ severity }) => severity),
          ['error'],
        );
        assert.ok(problems[0]!.message.includes(expected), problems[0]!.message);
      }
    });
});

describe("A mistake in a project's package.json", () => {
  const packages = { tax: service('tax'), fork: service('fork'), extra: service('extra'), library: {} };
  const own = needs({ tax: '*', fork: '*' });
  const replace = { tax: 'fork' };
  for (const [mistake, warning] of [
    [{ coterie: { replaces: replace } }, /^\/app\/package.json: .*"replaces".* Did you mean "replace"/],
    [{ coterie: { Providers: {} } }, /Did you mean "providers"/],
    [{ coterie: { engines: [] } }, /"engines".* Known are replace, /],
    [{ Coterie: { replace } }, /"Coterie" is ignored. Did you mean "coterie"/],
    [{ replace }, /belongs into the object "coterie"/],
    [{ coterie: ['extra'] }, /"coterie" must be an object/],
    [{ coterie: { plugins: 'extra' } }, /coterie.plugins is ignored/],
    [{ coterie: { project: ['/more'] } }, /coterie.project is ignored/],
    [{ dependancies: { extra: '*' } }, /Did you mean "dependencies"/],
    [{ coterie: { replace: { Tax: 'fork' } } }, /"Tax", which is no installed plugin. Did you mean "tax"/],
    [{ coterie: { replace: { library: 'fork' } } }, /"library", which is no installed plugin/],
    [{ optionalDependencies: { extra: '*' } }, /extra does not run, .*"optionalDependencies": move it/],
    [{ peerDependencies: { extra: '*' } }, /extra does not run, .*"peerDependencies"/],
    [{ devDependencies: { extra: '*' } }, /extra does not run, .*"devDependencies"/],
  ] as const)
    it(`is a warning that changes no plugin: ${JSON.stringify(mistake)}`, () =>
      assertStarts(plan({ ...own, ...mistake }, packages), ['fork', 'tax'], warning));

  it('is a warning for a duplicate key', () => {
    const text = '{ "dependencies": { "tax": "*" }, "a": "\\"}", "dependencies": { "fork": "*" } }';
    assertStarts(plan(text, packages), ['fork'], /"dependencies" occurs twice/);
  });

  it('is not found in what is deliberate', () => {
    for (const more of [
      { coterie: { '//': 'a comment' }, coverage: { lines: 90 } },
      { coterie: manifest(), devDependencies: { extra: '*' } },
      { coterie: { plugins: 'dependencies' }, devDependencies: { extra: '*' } },
      { optionalDependencies: { tax: '*', library: '*', absent: '*' } },
    ])
      assertStarts(plan({ ...own, ...more }, packages), ['fork', 'tax']);
    const fork = { coterie: manifest({ service: { number: 64 } }) };
    const uninstalled = { ...needs({ fork: '*' }), coterie: { replace: { '@coterie/engine-sam': 'fork' } } };
    assertStarts(plan(uninstalled, { fork }), ['fork']);
  });
});

describe("A mistake in a plugin's package.json", () => {
  it('is a warning if it turns the plugin into a library', () => {
    const own = needs({ tax: '*' });
    assertStarts(plan(own, { tax: { Coterie: manifest() } }), [], /tax\/package.json: .*mean "coterie"/);
    assertStarts(plan(own, { tax: { keywords: ['coterie-plugin'] } }), [], /coterie.manifest is missing/);
  });

  it('is an error if its configuration schema is missing, not JSON, not an object, or not in UTF-8', () => {
    for (const [schema, message] of [
      ['{"type":"object","default":hunter2}', /not valid JSON: Unexpected text outside double quotes.?$/],
      ['null', /it must have "type": "object"/],
      [undefined, /section.json does not exist/],
      ['{"type":"object","title":"K\ufffdln"}', /not text in UTF-8/],
    ] as const) {
      const files = fakeFiles({
        '/app/package.json': needs({ tax: '*' }),
        '/app/node_modules/tax/package.json': { coterie: manifest({ config: './section.json' }) },
        '/app/node_modules/tax/dist/plugin.js': '',
        ...(schema && { '/app/node_modules/tax/section.json': schema }),
      });
      assert.match(planPlugins('/app', sdk, files).problems[0]!.message, message);
    }
  });

  it('is a warning if another plugin does not bring it', () => {
    for (const [section, tax, warning] of [
      ['dependencies', '{"a":1,}', /not valid JSON/],
      ['dependencies', { coterie: manifest({ manifest: undefined }) }, /coterie.manifest is missing/],
      ['optionalDependencies', service('tax'), /shop\/package.json: the plugin tax does not run/],
    ] as const) {
      const shop = service('shop', { [section]: { tax: '*' } });
      assertStarts(plan(needs({ shop: '*' }), { shop, tax }), ['shop'], warning);
    }
  });
});

describe('Two versions of a service', () => {
  const all = ['billing', 'shop', 'tax'];
  const planned = (
    billing: string,
    shop: Json,
    more: Record<string, Json> = {},
    own: Json = {},
  ): PluginPlan =>
    plan(needs({ billing: '*', shop: '*', ...own }), {
      billing: service('billing', needs({ tax: billing })),
      shop: service('shop', shop),
      tax: service('tax'),
      'shop/node_modules/tax': service('tax', { version: '1.4.2' }),
      ...more,
    });

  it('get a warning with both plugins, both versions and the remedy', () => {
    const warning =
      /^shop: it needs tax \^1.4.0, but gets 1.0.0 .*billing asks for \^1.0.0. Install "tax@\^1.4.0"/;
    for (const section of ['dependencies', 'peerDependencies', 'optionalDependencies'])
      assertStarts(planned('^1.0.0', { [section]: { tax: '^1.4.0' } }), all, warning);
  });

  it('get none after that remedy', () => {
    const more = { tax: service('tax', { version: '1.5.0' }), 'billing/node_modules/tax': service('tax') };
    assertStarts(planned('^1.0.0', needs({ tax: '^1.4.0' }), more, { tax: '^1.4.0' }), all);
  });

  it('get another remedy if no version suits both', () =>
    assertStarts(
      planned('1.0.0', needs({ tax: '^1.4.0' })),
      all,
      /No version suits both: update billing or shop/,
    ));

  it('are found behind a tarball, a workspace and a tag', () => {
    for (const tax of ['file:tax.tgz', 'workspace:*', 'latest'])
      assertStarts(planned('*', needs({ tax })), all, /needs tax 1.4.2, but gets 1.0.0/);
  });

  it("are found in a plugin's library", () => {
    const found = planned('*', needs({ helper: '*' }), { helper: needs({ tax: '^1.4.0' }) });
    assertStarts(found, all, /^shop: its library .*helper needs tax \^1.4.0/);
  });
});
