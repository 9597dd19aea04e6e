import assert from 'node:assert/strict';
import type { Config } from '@coterie/contract';
import { checkSecrets, secretSettings, sharedSettings } from '../dist/ring/node-settings.js';

describe("The settings in a node's file", () => {
  const section = { pass: 1, password: 'hunter2', token: 'abc' };
  const configOf = (secretKeys?: string[]): Config => ({ section, secretKeys }) as unknown as Config;

  it('are replicated unless they are secret', () => {
    const config = configOf(['password']);
    assert.deepEqual(sharedSettings(config), { pass: 1, token: 'abc' });
    assert.deepEqual(secretSettings(config), { password: 'hunter2' });
  });

  it('are all replicated, without a copy, if none is secret', () => {
    for (const config of [configOf(), configOf([])]) {
      assert.equal(sharedSettings(config), section);
      assert.deepEqual(secretSettings(config), {});
    }
  });

  it('are refused if the node takes a secret that is set for an ordinary setting', () => {
    const check = (secretKeys?: string[]): void =>
      checkSecrets('shop', ['unset', 'toString', 'password', 'token'], configOf(secretKeys));
    check(['password', 'token']);
    assert.throws(() => check(['password']), {
      code: 'COTERIE_E_CONFIG_VALUE',
      message: /^shop\.token is secret/,
    });
    assert.throws(() => check(), { message: /^shop\.password is secret/ });
  });
});
