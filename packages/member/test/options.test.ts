import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { JoinOptions } from '@coterie/member';
import { configurationOf } from '../dist/configuration.js';
import { optionWarnings } from '../dist/option-warnings.js';

const SHOP = { cluster: 'shop', members: { 1: 'shop-1', 2: 'shop-2', 3: 'shop-3' } };

describe('the options of join', () => {
  const on = (name: string, options: Partial<JoinOptions>) =>
    configurationOf({ ...SHOP, ...options }, { name, addresses: ['127.0.0.1', '10.0.0.2'] }, '/');
  const warnings = (options: object): string => optionWarnings({ ...SHOP, ...options }).join('\n');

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

  it('are refused if they cannot work', () => {
    assert.throws(() => on('x', { members: {} }), /has to list the members/);
    assert.throws(() => on('x', { members: { 1: undefined as never } }), /member 1 has no address/);
    assert.throws(() => on('x', { stallTimeout: NaN }), /stallTimeout is NaN/);
    assert.throws(() => on('x', { stallTimeout: 1000, thread: 'program' }), /needs the thread "worker"/);
  });

  it('warn of a missing key, unless that is intended', () => {
    assert.match(warnings({}), /COTERIE_W_MEMBER_KEY: there is no key/);
    assert.match(warnings({ key: undefined }), /the key is undefined/);
    assert.equal(warnings({ key: false }), '');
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

  it('warn of an unknown option', () => {
    assert.match(warnings({ key: false, foldr: 'x' }), /unknown option "foldr".* folder/);
  });
});
