import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { JoinOptions } from '@coterie/member';
import { configurationOf } from '../dist/configuration.js';
import { MAX_SIZE } from '../dist/discovery/roster.js';
import { idWait } from '../dist/discovery/waits.js';
import { optionWarnings } from '../dist/option-warnings.js';
import { sharedNameIn } from '../dist/shared-names.js';

const SHOP = { cluster: 'shop', members: { 1: 'shop-1', 2: 'shop-2', 3: 'shop-3' }, key: false } as const;

describe('the options of join', () => {
  const on = (name: string, options: Partial<JoinOptions>) =>
    configurationOf({ ...SHOP, ...options }, { name, addresses: ['127.0.0.1', '10.0.0.2'] }, '/');
  const warnings = (options: object): string => optionWarnings({ ...SHOP, ...options }).join('\n');

  it('let the default timeouts adapt, and none that the user has set', () => {
    const most = (totem: Record<string, number>) =>
      on('shop-1', { settings: { totem } }).sections['totem']?.['token_max'];
    assert.equal(most({ window_size: 100 }), 6400);
    for (const name of ['token', 'consensus', 'failure_timeout'])
      assert.equal(most({ [name]: 2000 }), undefined);
    assert.equal(most({ token: 1000, token_max: 4000 }), 4000);
  });

  it('hold the idle token sooner than a daemon, unless the user has configured its circulation', () => {
    const linger = (totem: Record<string, number>) =>
      on('shop-1', { settings: { totem } }).sections['totem']?.['token_linger'];
    assert.equal(linger({ token: 1000 }), 0);
    assert.equal(linger({ token_linger: 10 }), 10);
    assert.equal(linger({ seqno_unchanged_const: 100 }), undefined);
  });

  it('are refused with a setting that is undefined or null, but not with an empty one', () => {
    const withValue = (password: unknown): Partial<JoinOptions> => ({
      settings: { shop: { database: [{ password: password as string }] } },
    });
    for (const unset of [undefined, null])
      assert.throws(() => on('shop-1', withValue(unset)), /settings.shop.database.0.password is .* unset/);
    for (const password of ['', 0, false])
      assert.deepEqual(on('shop-1', withValue(password)).sections['shop'], { database: [{ password }] });
  });

  it('are refused without the name of a cluster', () =>
    assert.throws(() => on('shop-1', { cluster: undefined as never }), /needs the option "cluster"/));

  it('take a port behind a host or an address', () => {
    assert.deepEqual(on('x', { members: { 1: 'a:1', 2: '[fd00::2]:2', 3: 'fd00::3', 4: 'd' } }).nodes, [
      { nodeid: '1', ring0_addr: 'a', ring0_port: '1' },
      { nodeid: '2', ring0_addr: 'fd00::2', ring0_port: '2' },
      { nodeid: '3', ring0_addr: 'fd00::3' },
      { nodeid: '4', ring0_addr: 'd' },
    ]);
  });

  it('number a list from 0, as a StatefulSet does', () => {
    for (const members of [['a', 'b', 'c'], { 0: 'a', 1: 'b', 2: 'c' }]) {
      const ids = on('shop-0', { members }).nodes.map(({ nodeid }) => nodeid);
      assert.deepEqual(ids, [1, 2, 3]);
      assert.deepEqual(on('shop-0', { members }).candidates, ['1']);
      assert.deepEqual(on('shop-2', { members }).candidates, ['3']);
      assert.deepEqual(on('x', { members, node: 0 }).candidates, ['1']);
    }
  });

  it('prefer an own address to the number in the name of the host', () => {
    assert.deepEqual(on('shop-1', { members: { 1: '10.0.0.1', 2: '10.0.0.2' } }).candidates, []);
    assert.deepEqual(on('shop-1', { members: { 1: 'a', 2: 'b' } }).candidates, ['1']);
  });

  it('let the number in the name of the host choose among loopback addresses, but not among host:port', () => {
    assert.deepEqual(on('shop-2', { members: { 1: '127.0.0.1', 2: '127.0.0.2' } }).candidates, ['2']);
    assert.deepEqual(on('laptop-1', { members: ['localhost:1', 'localhost:2'] }).candidates, ['1', '2']);
  });

  it('make a non-voter of a host whose name continues the list', () => {
    const members = ['shop-0.shop:7000', 'shop-1.shop:7000'];
    assert.deepEqual(on('shop-4', { members }).nonVoter, {
      nodeid: 5,
      ring0_addr: 'shop-4.shop',
      ring0_port: '7000',
      quorum_votes: 0,
    });
    assert.deepEqual(on('shop-10.example.org', {}).nonVoter, {
      nodeid: 10,
      ring0_addr: 'shop-10',
      quorum_votes: 0,
    });
    for (const host of ['shop-1', 'laptop-4', 'shop-04', 'shop-4x', 'shop-65535', 'shop'])
      assert.equal(on(host, { members }).nonVoter, undefined, host);
    for (const options of [
      { node: 1 },
      { members: ['shop-1', 'shop-2'] },
      { members: ['shop-0.a', 'shop-1.b'] },
    ])
      assert.equal(on('shop-4', options).nonVoter, undefined);
    assert.equal(on('shop-0', {}).nonVoter, undefined);
  });

  it('take a secondary key beside a key, and an empty one for none', () => {
    const [key, secondaryKey] = ['9f3c07be51d2a864', '51d2a8649f3c07be'];
    assert.deepEqual(on('x', { key, secondaryKey }).secondaryKey, on('x', { key: secondaryKey }).key);
    assert.equal(on('x', { key, secondaryKey: '' }).secondaryKey, undefined);
    assert.throws(() => on('x', { secondaryKey }), /needs a "key"/);
    assert.throws(() => on('x', { key, secondaryKey: 'short' }), /the secondary key has 5 characters/);
    assert.throws(() => on('x', { key, secondaryKey: new Uint8Array(16) }), /the secondary key has 16 bytes/);
  });

  it('are refused if they cannot work', () => {
    assert.throws(() => on('x', { members: {} }), /has to list the members/);
    assert.throws(() => on('x', { members: { 1: undefined as never } }), /member 1 has no address/);
    assert.throws(() => on('x', { stallTimeout: NaN }), /stallTimeout is NaN/);
    assert.throws(() => on('x', { stallTimeout: 1000, thread: 'program' }), /needs the thread "worker"/);
  });

  it('are refused without a key if traffic may leave the host', () => {
    const refusal = { code: 'COTERIE_E_MEMBER_OPTIONS', message: /stop of all members.*"key: false"/ };
    for (const options of [
      {},
      { members: ['127.0.0.1:1', '10.0.0.2:2'] },
      { members: ['127.0.0.1.example.org'] },
      { members: ['localhost.example.org'] },
      { members: ['[::1a]:1'] },
      { members: [{ ring0_addr: '127.0.0.1', ring1_addr: '10.0.0.2' }] },
      { members: ['127.0.0.1'], settings: { nodelist: { node: [{ nodeid: 1, ring0_addr: '10.0.0.2' }] } } },
      { members: undefined as never, discover: { name: 'localhost', size: 3 } },
    ]) {
      assert.throws(() => on('x', { ...options, key: undefined }), refusal, JSON.stringify(options));
      assert.equal(on('x', { ...options, key: false }).key, undefined);
    }
    assert.throws(() => on('x', { key: undefined }), /the key is undefined/);
    assert.throws(() => on('x', { key: '' }), /the key has 0 characters/);
  });

  it('need no key if all members are on loopback', () => {
    const members = ['127.0.0.1:1', '127.8.0.2', 'localhost:3', 'LOCALHOST:4', '[::1]:5'];
    assert.equal(on('x', { members, key: undefined }).key, undefined);
    assert.equal(warnings({ members, key: undefined }), '');
  });

  it('warn of a trivial key, and of no random one', () => {
    const texts = [
      'a'.repeat(16),
      '1234567890123456',
      'abcdefghijklmnop',
      'hunter42hunter42',
      'please-change-me!',
    ];
    for (const key of [...texts, new Uint8Array(256)]) assert.match(warnings({ key }), /easy to guess/);
    for (const key of [randomBytes(32).toString('hex'), randomBytes(256), '9f3c07be51d2a864'])
      assert.equal(warnings({ key }), '');
  });

  it('take a path or false as the folder, and discover makes no choice for the program', () => {
    const choice = (options: object) => {
      const { folder, lacksFolderChoice } = on('x', options);
      return [folder, lacksFolderChoice];
    };
    const discovering = { members: undefined, discover: { name: 'shop', size: 3 } };
    assert.deepEqual(choice({ folder: 'data' }), ['data', false]);
    for (const options of [{}, discovering])
      assert.deepEqual(choice({ ...options, folder: undefined }), [undefined, true]);
    for (const options of [{ folder: false }, { ...discovering, folder: false }])
      assert.deepEqual(choice(options), [undefined, false]);
    assert.throws(() => choice({ ...discovering, folder: 'data' }), /belongs to one node id/);
    for (const folder of ['', ' ', null, true, 0])
      assert.throws(() => choice({ folder }), /"folder" is .*: it has to be a path, or false/);
  });

  it('have a shared name if it stands for this host and for another one', () => {
    const check = (...found: string[]) =>
      sharedNameIn([{ nodeid: 1, ring0_addr: 'shop' }], {
        addresses: ['127.0.0.1', '10.0.0.1', '10.1.0.1', 'fd00::1'],
        resolved: new Map([['shop', found]]),
      })?.addresses;
    assert.deepEqual(check('10.0.0.2', '10.0.0.1'), ['10.0.0.1', '10.0.0.2']);
    assert.deepEqual(check('fd00::1', 'fd00::2'), ['fd00::1', 'fd00::2']);
    for (const harmless of [
      [],
      ['10.0.0.1', '10.1.0.1'],
      ['10.0.0.1', '127.0.1.1'],
      ['10.0.0.1', 'fd00::2'],
      ['10.0.0.2', '10.1.0.2'],
    ])
      assert.equal(check(...harmless), undefined, harmless.join());
  });

  it('name a second address of this host behind the name as the cause of a wait', () => {
    const silent = (address: string): string =>
      idWait('shop', { addresses: [] }, { cause: 'silent', addresses: [address] }, 5406);
    assert.match(
      silent('127.0.0.1'),
      /^a name with one address for each replica: shop also lists 127\.0\.0\.1/,
    );
    assert.match(silent('192.0.2.1'), /no response from 192\.0\.2\.1/);
  });

  it('are refused if one is unknown, even without a value', () => {
    for (const foldr of ['x', undefined])
      assert.throws(() => on('x', { foldr } as object), /join has no option "foldr"\. .* folder/);
    assert.throws(() => on('x', { constructor: 1 } as object), /no option "constructor"/);
    const discover = { name: 'shop', size: 3, port: 1 };
    assert.throws(
      () => on('x', { members: undefined, discover } as object),
      /"discover" has no option "port"/,
    );
  });

  it('are refused unless `discover` has a name and a possible size, and stands alone', () => {
    const discovered = (discover: unknown, more: object = {}) =>
      on('x', { members: undefined, discover, ...more } as object).discover;
    for (const size of [1, MAX_SIZE]) assert.deepEqual(discovered({ name: 'a', size }), { name: 'a', size });
    for (const discover of [null, { name: 'a' }, { size: 1 }, { name: '', size: 1 }])
      assert.throws(() => discovered(discover), /needs a name and a size/);
    for (const size of [0, 1.5, MAX_SIZE + 1, NaN])
      assert.throws(() => discovered({ name: 'a', size }), new RegExp(`size is ${size}:`));
    assert.throws(() => discovered({ name: 'a', size: '3' }), /size is "3":/);
    for (const more of [{ members: ['a'] }, { node: 1 }])
      assert.throws(() => discovered({ name: 'a', size: 1 }, more), /leave out "members" and "node"/);
  });
});
