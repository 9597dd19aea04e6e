import assert from 'node:assert/strict';
import { mayHoldSecrets } from '../dist/configuration/may-hold-secrets.js';

const section = (name: string, line = 'a: 1'): string => `${name} {\n${line}\n}\n`;

describe('A corosync.conf', () => {
  it('holds no secrets if it has only the sections of corosync and of the executive', () => {
    const names = ['totem', 'nodelist', 'quorum', 'logging', 'system', 'resources', 'uidgid', 'readers'];
    assert.equal(mayHoldSecrets(names.map((name) => section(name)).join('')), false);
  });

  it('may hold secrets if one section is that of a plugin, unless exactly that name is harmless', () => {
    const text = section('totem') + section('shop');
    assert.equal(mayHoldSecrets(text), true);
    assert.equal(mayHoldSecrets(text, ['shops', 'sho']), true);
    assert.equal(mayHoldSecrets(text, ['web', 'shop']), false);
    assert.equal(mayHoldSecrets(section('totems')), true);
  });

  it('may hold the key of the cluster, also in a comment or in another spelling', () => {
    for (const line of ['key: abc', '  key : abc', '# key: abc', '#\t"KEY": abc'])
      assert.equal(mayHoldSecrets(section('totem', line)), true, line);
  });

  it('does not hold the key if a line only mentions one', () => {
    for (const line of ['keyfile: /etc/key', 'monkey: 1', '# the key: see above', '# key\n#: 1'])
      assert.equal(mayHoldSecrets(section('totem', line)), false, line);
  });

  it('may hold secrets if a setting stands outside of all sections', () => {
    assert.equal(mayHoldSecrets(`${section('totem')}totem: hunter2\n`), true);
  });

  it('may hold secrets if it has a syntax error', () => {
    assert.equal(mayHoldSecrets(section('totem', 'hunter2')), true);
  });
});
