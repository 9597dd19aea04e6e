/* The guards of `join`, through the two functions that call them. No node is started. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import type { Executive } from '@coterie/core';
import type { JoinOptions } from '@coterie/member';
import { defineEngine, table } from '@coterie/sdk/define';
import { hostNames } from '@coterie/sdk/transport';
import { pretending } from '@coterie/test-support/pretend';
import { configurationOf, type MemberConfiguration } from '../dist/configuration.js';
import type { Log } from '../dist/log.js';
import { MemberNode } from '../dist/node.js';

const KEY = 'uT4mZ81qkXw0hLc93bRe';
const shop = defineEngine({ name: 'shop', tables: { rows: table() }, settings: { size: 1 }, commands: {} });
const refusal = (message: RegExp): object => ({ code: 'COTERIE_E_MEMBER_OPTIONS', message });

function configured(more: object): MemberConfiguration {
  const options = { cluster: 'shop', members: ['127.0.0.1:7001'], thread: 'program', ...more } as JoinOptions;
  return configurationOf(options, { name: 'laptop', addresses: ['127.0.0.1', '10.0.0.1'] }, process.cwd());
}

describe('The options of join', () => {
  it('are refused for an unknown name, an unset setting, an empty folder or a missing key', () => {
    const members = ['10.0.0.1', '10.0.0.2'];
    for (const accepted of [{}, { members, key: KEY }, { members, key: false }]) configured(accepted);
    assert.throws(() => configured({ keys: KEY }), refusal(/no option "keys"/));
    assert.throws(
      () => configured({ settings: { shop: { size: undefined } } }),
      refusal(/settings\.shop\.size/),
    );
    assert.throws(() => configured({ folder: '' }), refusal(/folder/));
    assert.throws(() => configured({ members }), refusal(/no key/));
  });
});

describe('The node of a member', () => {
  const pretend = pretending();
  let folder: string;
  let addresses: string[];

  beforeEach(() => {
    folder = mkdtempSync(join(os.tmpdir(), 'coterie-join-'));
    addresses = ['10.0.0.1'];
    pretend(os, { networkInterfaces: () => ({ eth0: [{ address: '10.0.0.1', family: 'IPv4' }] }) });
    pretend(hostNames, {
      lookUp: () => ({ addresses: Promise.resolve(addresses), began: performance.now() }),
    });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const listener = {
    open: () => assert.fail('the node has started'),
    defer: () => undefined,
    close: () => Promise.resolve(),
  };
  const build = (more: object, log: Log = () => undefined): Promise<MemberNode> =>
    MemberNode.build(configured({ engines: [shop], folder: false, ...more }), '1', listener, log);

  it('needs a choice of folder for an engine with tables', () =>
    assert.rejects(build({ folder: undefined }), refusal(/"folder" for the data of shop/)));

  it('is refused with a section that no engine declares', () =>
    assert.rejects(build({ settings: { billing: { rate: 2 } } }), refusal(/section "billing"/)));

  it('is refused if it would ignore its stored data', async () => {
    mkdirSync(join(folder, '1'));
    writeFileSync(join(folder, '1', 'shop.store'), '');
    await assert.rejects(build({ folder }), { code: 'COTERIE_E_STATE_FOREIGN' });
  });

  it('publishes the names of its settings, which "coterie db set" refuses', async () => {
    const { database } = Reflect.get(await build({}), 'executive') as Executive;
    assert.equal(database.get('runtime.settings.shop')?.value, 'size');
  });

  it('watches its name, and is not built while that name stands for several hosts', async () => {
    const options = { members: ['shop.test'], key: KEY, settings: { shop: { size: 2 } } };
    const pauses: (() => void)[] = [];
    pretend(timers, { setTimeout: () => new Promise<void>((resolve) => pauses.push(resolve)) });
    const lines: string[] = [];
    await build(options, (_, line) => void lines.push(line));
    addresses = ['10.0.0.1', '10.0.0.2'];
    for (const end of pauses.splice(0)) end();
    await timers.setImmediate();
    assert.match(lines.join(), /stands for this host and for others/);
    await assert.rejects(build(options), /stands for this host and for others/);
  });
});
