import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { refuseDurableEngines, refuseIgnoredData } from '../dist/state-folder.js';

describe('A member without a choice of folder', () => {
  const plugin = (name: string, durable: boolean): never =>
    ({ engines: [{ definition: { name, durable } }, {}] }) as never;

  it('is refused with the names of its durable engines, if it has any', () => {
    refuseDurableEngines([plugin('cache', false)], false);
    const plugins = [plugin('shop', true), plugin('cache', false), plugin('bank', true)];
    assert.throws(() => refuseDurableEngines(plugins, false), /"folder" for the data of shop, bank\./);
  });

  it('is not advised to pass a path if it uses discover', () => {
    refuseDurableEngines([plugin('cache', false)], true);
    assert.throws(
      () => refuseDurableEngines([plugin('shop', true)], true),
      /: (?!.*path).*data of shop\..*"folder: false"/,
    );
  });
});

describe('A member with a folder', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const [used, other] of [
    ['', '2'],
    ['2', ''],
  ] as const)
    it(`is refused if it would ignore its stores in ${other ? 'its subfolder' : 'the folder above'}`, () => {
      const check = (): void => refuseIgnoredData(folder, join(folder, used), 2);
      const store = (place: string, name: string): void => writeFileSync(join(folder, place, name), '');
      check();
      mkdirSync(join(folder, '2'));
      for (const name of ['shop_3.store', 'shop.store.old']) store(other, name);
      check();
      store(other, 'shop_2.store');
      assert.throws(check, { code: 'COTERIE_E_STATE_FOREIGN', message: /would ignore .*shop_2\.store/ });
      store(used, 'bank.store');
      check();
    });
});
