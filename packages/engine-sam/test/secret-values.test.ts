import assert from 'node:assert/strict';
import { secretValues } from '../dist/daemon/secret-values.js';

const isMasked = (name: string, value: string): boolean => secretValues([`${name}=${value}`]).length > 0;

describe('The values that are masked in the output of a program', () => {
  it('are whole values, including their equals signs', () => {
    assert.deepEqual(secretValues(['A=x=1', 'B=1', 'C=YQ==']), ['x=1', 'YQ==']);
  });

  it('exclude numbers, addresses, short words and paths', () => {
    const numbers = ['1', '-1', '1234567890', '0.25', '10.20.30.40', '10.0.0.1:65535'];
    const others = ['production', 'abcdefghijkl', 'ABCDEFGHIJKL', '/', '/srv/shop-2', '/usr/bin:/bin'];
    for (const value of [...numbers, ...others]) assert.equal(isMasked('A', value), false, value);
  });

  it('include each value that only resembles those', () => {
    const numbers = ['12345678901', '1.12345678901', '1.2.3.4.5', '1:123456', '1.x', '1:x', 'x1', '1x'];
    const others = ['abcdefghijklm', 'ABCDEFGHIJKLM', 'Swordfish', '/uZm9v', 'srv/shop', '/srv/a b'];
    for (const value of [...numbers, ...others]) assert.equal(isMasked('A', value), true, value);
  });

  it('include an ordinary value if the name suggests a secret', () => {
    const words = ['DB_PASSWORD', 'MYSQL_PWD', 'SECRET_A', 'TOKEN', 'api_key', 'CREDS', 'AUTH', 'SALT'];
    for (const name of [...words, 'DBPW', 'PW_A', 'PIN', 'A_PIN', 'PIN_A'])
      assert.equal(isMasked(name, 'swordfish'), true, name);
  });

  it('exclude an ordinary value if only a part of a word, or the value itself, suggests a secret', () => {
    for (const name of ['UPWARD', 'PING', 'SPIN']) assert.equal(isMasked(name, 'swordfish'), false, name);
    assert.equal(isMasked('MODE', 'token'), false);
  });

  it('exclude a switch under the name of a secret, but no value that only contains one', () => {
    for (const value of ['true', 'False', 'NONE', 'null'])
      assert.equal(isMasked('AUTH', value), false, value);
    for (const value of ['truest', 'untrue']) assert.equal(isMasked('AUTH', value), true, value);
  });
});
