import assert from 'node:assert/strict';
import { extend, extensionPoint, provide, token, value } from '@coterie/contract';
import type { Provision } from '@coterie/contract/host';
import { declaredSettingKeys } from '../../dist/plugins/declared-settings.js';
import { duplicateKeys } from '../../dist/plugins/duplicate-keys.js';
import type { LoadedPlugin } from '../../dist/plugins/plugin-package.js';
import { chooseProviders, refuseHidden, refuseRepeated } from '../../dist/plugins/providers.js';

describe('A duplicate key in JSON', () => {
  const found = (text: string): string[] => [...duplicateKeys(text)].map((path) => path.join('/'));

  it('is found in the three outermost levels, and no deeper', () => {
    assert.deepEqual(found('{"a":{"b":{"c":1,"c":{"d":1,"d":2}},"b":1},"a":1}'), ['a/b/c', 'a/b', 'a']);
  });

  it('is found with escapes in it, and with blanks before the colon', () => {
    assert.deepEqual(found('{"ab\\"cd" : 1, "ab\\"cd"\n: 2}'), ['ab\\"cd']);
  });

  it('is not a value, a part of a string, or a key of another object', () => {
    assert.deepEqual(found('{"a":"a","e":"}","b":"\\"b\\":{","c":{"a":1},"d":{"a":1}}'), []);
  });
});

describe('The declared settings of plugins', () => {
  it('are listed in one key for each section that has a schema', () => {
    const schemas = { shop: { properties: { size: {}, colour: {} } }, open: {}, none: undefined };
    const found = Object.entries(schemas).map(([name, schema]) => ({
      manifest: { name, transports: [] } as never,
      schema,
    }));
    assert.deepEqual(declaredSettingKeys({ found }), [
      ['runtime.settings.shop', value.string('size colour')],
      ['runtime.settings.open', value.string('')],
    ]);
  });
});

describe('A provider', () => {
  const [Mail, Store] = [token<number>('Mail'), token<number>('Store')];
  const Routes = extensionPoint<number>('Routes');
  const shared = (): Provision => provide(Mail, { useValue: 1 });
  const own = (): Provision => provide(Mail, { useValue: 1, scope: 'plugin' });
  const route = (): Provision => extend(Routes, { useValue: 1 });
  const plugin = (name: string, ...provides: Provision[]): LoadedPlugin =>
    ({ manifest: { name }, packageName: name, plugin: { provides } }) as never;
  const unused = (message: RegExp) => ({ code: 'COTERIE_E_PLUGIN_UNUSED_PROVIDER', message });

  it('is refused if the node supplies its token itself', () => {
    const plugins = [plugin('smtp', shared())];
    refuseHidden(plugins, new Map([[Store, 1]]));
    assert.throws(() => refuseHidden(plugins, new Map([[Mail, 1]])), unused(/smtp.* Mail, but the node/));
  });

  it('is hidden, if it is private, only by the ports of its own plugin', () => {
    const [smtp, shop] = [plugin('smtp', own()), plugin('shop')];
    refuseHidden([smtp, shop], new Map([[Mail, 1]]), shop);
    assert.throws(() => refuseHidden([smtp, shop], new Map([[Mail, 1]]), smtp), unused(/smtp/));
  });

  it('is refused if its plugin has another for the same token and scope, except at an extension point', () => {
    refuseRepeated(plugin('smtp', shared(), own(), provide(Store, { useValue: 1 }), route(), route()));
    for (const each of [shared, own])
      assert.throws(() => refuseRepeated(plugin('smtp', each(), each())), unused(/Mail twice/));
  });

  describe('that other plugins compete with', () => {
    const plugins = () => [
      plugin('a', shared(), route()),
      plugin('b', shared(), own()),
      plugin('c', shared()),
    ];
    const problemsOf = (...args: Parameters<typeof chooseProviders>): string =>
      chooseProviders(...args)
        .problems.map(({ severity, code, message }) => `${severity} ${code} ${message}`)
        .join('\n');

    it('is an error until one of them is chosen', () => {
      assert.match(
        problemsOf(plugins(), {}),
        /^error \w+_PROVIDERS c: .* as does a and b; .*\{"Mail":"c"\}\.$/,
      );
      assert.equal(problemsOf(plugins(), { Mail: 'a' }), '');
      assert.equal(problemsOf([plugin('a', shared(), route()), plugin('b', own(), route())], {}), '');
    });

    it("is removed unless it is the chosen one, but its plugin's other providers stay", () => {
      const given = plugins();
      const chosen = chooseProviders(given, { Mail: 'c' }).plugins;
      assert.deepEqual(
        chosen.map((each) => each.plugin.provides),
        [given[0]!.plugin.provides.slice(1), given[1]!.plugin.provides.slice(1), given[2]!.plugin.provides],
      );
      assert.equal(chosen[2], given[2]);
    });

    it('cannot be chosen in a plugin that lacks it', () => {
      assert.match(problemsOf(plugins(), { Mail: 'd' }), /^error \w+_CHOICE d: .* only a and b and c can/);
      assert.match(problemsOf([], { Mail: 'd' }), /no plugin provides that/);
    });
  });
});
