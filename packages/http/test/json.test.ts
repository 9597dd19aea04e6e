import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { parsePlainJson } from '@coterie/sdk/define';
import { fromTypedJson, toTypedJson } from '@coterie/sdk/portable';
import fc from 'fast-check';

const key = fc.constantFrom('$', 'v', 'a', 'toJSON');

describe('the JSON of the HTTP API', () => {
  it('carries all plain data for the typed client', () => {
    const data = fc.anything({ key, withBigInt: true, withMap: true, withSet: true });
    const leaves = [new Date(5), Buffer.of(0, 255), Uint8Array.of(0, 255), -0, NaN];
    fc.assert(
      fc.property(data, (value) =>
        assert.deepEqual(fromTypedJson(toTypedJson([value, leaves])), [value, leaves]),
      ),
    );
  });

  it('reads any typed value or refuses it, and changes no prototype', () => {
    const tag = fc.constantFrom(
      'Map',
      'Set',
      'Date',
      'bigint',
      'number',
      'object',
      'Buffer',
      'Uint8Array',
      'x',
    );
    fc.assert(
      fc.property(tag, fc.jsonValue(), ($, v) => {
        let value: unknown;
        try {
          value = fromTypedJson(JSON.stringify({ $, v }));
        } catch (error) {
          return assert.ok(error instanceof Error);
        }
        assert.equal(toTypedJson(fromTypedJson(toTypedJson(value))), toTypedJson(value));
      }),
      { numRuns: 1000 },
    );
    assert.equal(Object.getPrototypeOf(fromTypedJson('{"__proto__":{"a":1}}')), Object.prototype);
    assert.throws(() => fromTypedJson(`${'['.repeat(5000)}${']'.repeat(5000)}`), /levels deep/);
  });

  it('refuses the numbers that a double would round, and no others', () => {
    for (const text of ['1234567890123456789', '["a\\\\",{"n":-9007199254740993}]', '1e999'])
      assert.throws(() => parsePlainJson(text), /would be rounded/);
    for (const text of [
      '"1234567890123456789"',
      '["\\"1234567890123456789"]',
      '9007199254740991',
      '0.12345678901234567890',
      '1e300',
    ])
      assert.deepEqual(parsePlainJson(text), JSON.parse(text));
  });

  it('has a client that imports only its own files', () => {
    const folder = new URL('../dist/client/', import.meta.url);
    const imports = readdirSync(folder)
      .filter((name) => name.endsWith('.js'))
      .flatMap((name) =>
        Array.from(readFileSync(new URL(name, folder), 'utf8').matchAll(/from '(.*)'/g), ([, from]) => from!),
      );
    assert.ok(imports.length > 5);
    assert.deepEqual(
      imports.filter((from) => !/^\.\/[\w-]+\.js$/.test(from)),
      [],
    );
  });
});
