import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { compileSchema, coreSchemas } from '@coterie/config';

type Schema = Readonly<Record<string, unknown>>;

const packages = new URL('../../', import.meta.url);
const ofPlugins = readdirSync(packages).flatMap((name) => {
  const folder = new URL(`${name}/`, packages);
  return readdirSync(folder).includes('config.schema.json')
    ? [[name, JSON.parse(readFileSync(new URL('config.schema.json', folder), 'utf8')) as Schema] as const]
    : [];
});

/** Values for a schema, of which about one in eight parts does not fit. */
function valueFor(schema: Schema): fc.Arbitrary<unknown> {
  const { minimum = 0, maximum = 9 } = schema as { minimum?: number; maximum?: number };
  const misfit = fc.constantFrom<unknown>(minimum - 1, maximum + 1, 0.5, '', 'a b', 'low', true, {}, []);
  return fc.oneof({ weight: 7, arbitrary: fitting(schema) }, { weight: 1, arbitrary: misfit });
}

function fitting(schema: Schema): fc.Arbitrary<unknown> {
  const { type, minimum = 0, maximum = 9, items, anyOf } = schema;
  if (Array.isArray(anyOf)) return fc.oneof(...(anyOf as Schema[]).map(valueFor));
  if (Array.isArray(schema['enum'])) return fc.constantFrom(...(schema['enum'] as unknown[]));
  if (schema['const'] !== undefined) return fc.constant(schema['const']);
  if (type === 'array') return fc.array(valueFor(items as Schema), { maxLength: 3 });
  if (type === 'object') return section(schema);
  if (type === 'integer') return fc.constantFrom(minimum, maximum);
  return type === 'boolean' ? fc.boolean() : fc.constantFrom('7', 'node-1', 'A=b', '127.0.0.1:9864');
}

function section({ properties = {} }: Schema): fc.Arbitrary<unknown> {
  const known = Object.entries(properties as Record<string, Schema>).map(([key, each]) => [
    key,
    valueFor(each),
  ]);
  const other = ['ring1_addr', 'unknown/key'].map((key) => [key, fc.constantFrom('node-1', 'a b', 7)]);
  const values = Object.fromEntries([...known, ...other]) as Record<string, fc.Arbitrary<unknown>>;
  return fc.record(values, { requiredKeys: [], noNullPrototype: true });
}

describe('a schema that was compiled at the build', () => {
  for (const [name, schema] of [...coreSchemas, ...ofPlugins])
    it(`says of values for ${name} what ajv says, and fills in the same defaults`, () => {
      const check = compileSchema(schema);
      // The build has not seen this text.
      const ajv = compileSchema({ ...schema, $comment: 'the same' });
      let refused = 0;
      fc.assert(
        fc.property(section(schema), (value) => {
          const [one, other] = [structuredClone(value), structuredClone(value)] as Record<string, unknown>[];
          const faults = check(one!);
          assert.deepEqual(faults, ajv(other!));
          assert.deepEqual(one, other);
          refused += faults.length;
        }),
        { numRuns: 300 },
      );
      assert.ok(refused > 0, 'all values fit');
    });
});
