import assert from 'node:assert/strict';
import { refuseUnknownOptions } from '../dist/known-options.js';
import { refuseMissingKey } from '../dist/missing-key.js';
import { refuseUnknownSections } from '../dist/unknown-sections.js';
import { refuseUnsetSettings } from '../dist/unset-settings.js';

const refusal = (message: RegExp): object => ({ code: 'COTERIE_E_MEMBER_OPTIONS', message });

describe('A member without a key', () => {
  const LOCAL = { nodeid: 1, ring0_addr: '127.0.0.1' };
  const REMOTE = { nodeid: 2, ring0_addr: '10.0.0.2' };
  const check = (options: object, ...nodes: object[]): void =>
    refuseMissingKey(options as never, nodes as never);

  it('is accepted if all addresses are on loopback, whatever its other settings are', () => {
    const node = { ...LOCAL, ring1_addr: '::1', old_ring0_addr: 'a', ring0_address: 'a' };
    for (const options of [{}, { settings: {} }, { settings: { nodelist: {} } }]) check(options, LOCAL, node);
  });

  it('is refused if any link of any member leaves the machine', () => {
    for (const other of [REMOTE, { ...LOCAL, ring1_addr: '10.0.0.1' }, { ...LOCAL, ring10_addr: '10.0.0.1' }])
      assert.throws(() => check({}, LOCAL, other), refusal(/^(join: )?there is no key/));
  });

  it('is refused if its members are discovered, or replaced by a nodelist', () => {
    assert.throws(() => check({}), refusal(/no key/));
    assert.throws(() => check({ settings: { nodelist: { node: [REMOTE] } } }, LOCAL), refusal(/no key/));
  });

  it('is accepted anywhere with `key: false`, but not with a key that is undefined', () => {
    check({ key: false }, REMOTE);
    assert.throws(() => check({ key: undefined }, REMOTE), refusal(/the key is undefined/));
  });
});

describe('The options of a member', () => {
  it('are refused with each unknown name, even if its value is undefined', () => {
    const options = { cluster: 'a', keys: undefined, toString: 1 } as never;
    assert.throws(
      () => refuseUnknownOptions(options),
      refusal(/no option "keys", "toString"\. .* cluster, members,/),
    );
  });

  it('are checked within `discover`, if that is an object', () => {
    for (const discover of [{ name: 'a', size: 3 }, 'name', null, undefined])
      refuseUnknownOptions({ discover } as never);
    const options = { discover: { port: 1 } } as never;
    assert.throws(() => refuseUnknownOptions(options), refusal(/"discover" has no option "port"/));
  });

  it('may have a setting that is empty, zero or false, but none that is unset, at any depth', () => {
    refuseUnsetSettings({ a: '', b: 0, c: false, d: { e: 'text' } } as never, 'settings');
    for (const b of [undefined, null])
      assert.throws(
        () => refuseUnsetSettings({ a: [{ c: 1, b }] } as never, 'settings'),
        refusal(new RegExp(`settings\\.a\\.0\\.b is ${b} `)),
      );
  });

  it('may have only the sections of the daemon and of its plugins, and empty ones', () => {
    const installed = { found: [{ manifest: { name: 'shop', transports: [] }, schema: {} }] };
    const check = (sections: object): void =>
      refuseUnknownSections({ sections } as never, installed as never);
    check({ totem: { a: 1 }, quorum: { a: 1 }, shop: { a: 1 }, other: {} });
    assert.throws(() => check({ shops: { a: 1 } }), refusal(/section "shops".*"shop"/));
  });
});
