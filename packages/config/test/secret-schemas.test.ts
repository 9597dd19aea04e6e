import assert from 'node:assert/strict';
import type { SectionSchema } from '../dist/configuration.js';
import { definitionsIn, engineSectionsOf, withEngineSettings } from '../dist/engine-sections.js';
import { declarationsOf, missingSchemaOf, withSchemas } from '../dist/installed.js';
import { hasSecrets, hasVariables, SchemaCursor } from '../dist/secrets/schema-cursor.js';
import { harmlessSections, Secrets, secretSections } from '../dist/secrets/secrets.js';

const text = { type: 'string' };
const secret = { type: 'string', 'x-secret': true };
const variables = { type: 'array', 'x-syntax': 'variable' };
const section = (properties: object, more: object = {}): SectionSchema => ({
  type: 'object',
  properties,
  ...more,
});

describe('A setting in a schema', () => {
  const cursorAt = (schema: SectionSchema, ...path: string[]): SchemaCursor =>
    path.reduce((cursor, key) => cursor.child(key), new SchemaCursor(schema));

  for (const [where, around] of Object.entries<(setting: object) => SectionSchema>({
    properties: (a) => section({ a }),
    patternProperties: (a) => ({ patternProperties: { '^b': secret, '^\\p{Ll}$': a } }),
    additionalProperties: (a) => ({ additionalProperties: a }),
    unevaluatedProperties: (a) => ({ unevaluatedProperties: a }),
    dependentSchemas: (a) => ({ dependentSchemas: { b: section({ a }) } }),
    $ref: (a) => section({ a: { $ref: '#/$defs/a' } }, { $defs: { a } }),
    'a section that is marked as a whole': (a) => ({ ...a, properties: { a: text } }),
    ...Object.fromEntries(
      ['allOf', 'anyOf', 'oneOf', 'prefixItems'].map((key) => [
        key,
        (a: object) => section({ a: { [key]: [text, a] } }),
      ]),
    ),
    ...Object.fromEntries(
      ['then', 'else', 'items'].map((key) => [key, (a: object) => section({ a: { [key]: a } })]),
    ),
  }))
    it(`is secret only if it is marked so in ${where}`, () => {
      const settings = [secret, text, { ...text, 'x-secret': false }];
      assert.deepEqual(
        settings.map((setting) => cursorAt(around(setting), 'a').isSecret),
        [true, false, false],
      );
    });

  it('is secret if a pattern says so, even if it has a schema of its own', () => {
    const schema = section({ a: text }, { patternProperties: { a: secret }, additionalProperties: text });
    assert.equal(cursorAt(schema, 'a').isSecret, true);
    assert.equal(cursorAt(section({ a: text }, { additionalProperties: secret }), 'a').isSecret, false);
  });

  it('holds variables if one of its schemas says so', () => {
    const schema = section({ a: { anyOf: [text, variables] }, b: { 'x-syntax': 'command' } });
    assert.deepEqual([cursorAt(schema, 'a').hasVariables, cursorAt(schema, 'b').hasVariables], [true, false]);
  });

  it('is declared only under its own name, and accepted also by a pattern or by an open section', () => {
    const closed = cursorAt({ allOf: [section({ a: text }, { patternProperties: { '^p': text } })] });
    assert.deepEqual(
      ['a', 'p1', 'b', 'toString'].map((key) => [closed.declares(key), closed.accepts(key)]),
      [
        [true, true],
        [false, true],
        [false, false],
        [false, false],
      ],
    );
    assert.ok(cursorAt({}).accepts('b'));
    assert.ok(cursorAt(section({}, { additionalProperties: true })).accepts('b'));
  });

  it('is found at any depth', () => {
    const nested = (a: unknown): SectionSchema =>
      section({ b: { default: null, anyOf: [text, section({ a })] } });
    const schemas = [secret, variables, { 'x-secret': false, 'x-syntax': 'command' }].map(nested);
    assert.deepEqual(schemas.map(hasSecrets), [true, false, false]);
    assert.deepEqual(schemas.map(hasVariables), [false, true, false]);
  });
});

describe('The secrets of a configuration', () => {
  const setting = (name: string, value: string | undefined, isSecret = true) => ({
    path: name.split('.'),
    line: 1,
    value,
    isSecret,
  });
  const secretsOf = (...hidden: ReturnType<typeof setting>[]): Secrets =>
    new Secrets(['pg'], ['shop'], hidden);

  it('may be in sections with a secret setting, and a section with variables is not harmless either', () => {
    const schemas = { pg: section({ secret }), sam: section({ variables }), shop: section({ text }) };
    const input = { pluginSchemas: new Map(Object.entries(schemas)) };
    assert.deepEqual([secretSections(input), harmlessSections(input)], [['pg'], ['shop']]);
  });

  it('are redacted, unlike ordinary settings that come from a file', () => {
    const { redactor } = secretsOf(
      setting('pg.a', 'hunter2'),
      setting('pg.b', 'public', false),
      setting('pg.c', undefined),
    );
    assert.equal(redactor.text('hunter2 public'), '(redacted) public');
  });

  it('name each key of a section that holds one, once', () => {
    const secrets = secretsOf(
      ...['pg', 'pg.a', 'pg.b.x', 'pg.b.y', 'pgg.c'].map((name) => setting(name, 'hunter2')),
      setting('pg.d', 'public', false),
    );
    assert.deepEqual(secrets.keysOf('pg'), ['a', 'b']);
  });

  it('keep the first redactor after a reload, and everything else of the new configuration', () => {
    const old = new Secrets([], [], [setting('pg.a', 'hunter1')]);
    const next = secretsOf(setting('pg.b', 'hunter2')).after(old);
    assert.equal(next.redactor, old.redactor);
    assert.equal(old.redactor.text('hunter1 hunter2'), '(redacted) (redacted)');
    assert.deepEqual([next.sections, next.harmless, next.keysOf('pg')], [['pg'], ['shop'], ['b']]);
  });

  it('name what was added, removed or changed, also in one of several values', () => {
    const of = (...pairs: string[]): Secrets =>
      secretsOf(...pairs.map((pair) => setting(`pg.${pair[0]}`, pair.slice(1))));
    const changed = of('a1', 'c1', 'd2', 'd1', 'e1', 'e23').changedSince(
      of('a1', 'b1', 'd1', 'd1', 'e12', 'e3'),
    );
    assert.deepEqual(new Set(changed), new Set(['pg.b', 'pg.c', 'pg.d', 'pg.e']));
  });
});

describe("The settings of an engine in its plugin's schema", () => {
  const PROPERTIES = { password: secret, port: { type: 'number' } };
  const ENGINE = { name: 'shop', schema: { properties: PROPERTIES } };
  const OWN = { name: 'shop', services: [{}] };
  const OTHER = { name: 'suite', services: [{ name: 'cart' }, { name: 'shop' }] };
  const closed = (properties: object): SectionSchema => section(properties, { additionalProperties: false });
  const open = (properties: object): SectionSchema => section(properties, { additionalProperties: true });
  const defining = (shop: object): object => ({ $defs: { 'section:shop': shop } });

  it('are added with their secrecy, to a section that is closed unless it is to be lenient', () => {
    assert.deepEqual(withEngineSettings(OWN, undefined, [ENGINE]), closed(PROPERTIES));
    assert.deepEqual(withEngineSettings(OWN, undefined, [ENGINE], true), open(PROPERTIES));
    const none = withEngineSettings(OWN, undefined, [{ name: 'shop' }]);
    assert.deepEqual(none, { type: 'object', additionalProperties: false });
  });

  it('become secret and get their type from the code, whatever the author has written', () => {
    const written = section({ password: { type: 'number', 'x-secret': false, title: 'kept' }, other: text });
    assert.deepEqual(
      withEngineSettings(OWN, written, [ENGINE]),
      section({ ...PROPERTIES, password: { ...secret, title: 'kept' }, other: text }),
    );
  });

  it('keep a written type that fits, and a secrecy that the author has added', () => {
    for (const port of [{ type: 'integer', 'x-secret': true }, { type: ['number', 'null'] }, { enum: [80] }])
      assert.deepEqual(
        withEngineSettings(OWN, section({ port }), [ENGINE]),
        section({ ...PROPERTIES, port }),
      );
  });

  it('get a section of their own if the plugin has another name', () => {
    const written = section({ other: text }, { $defs: { kept: text } });
    assert.deepEqual(withEngineSettings(OTHER, written, [ENGINE], true), {
      ...written,
      $defs: { kept: text, 'section:shop': open(PROPERTIES) },
    });
    assert.deepEqual(withEngineSettings(OTHER, undefined, [ENGINE]), {
      ...{ type: 'object', additionalProperties: false },
      ...defining(closed(PROPERTIES)),
    });
  });

  it('are secret in both sections if the plugin had no schema', () => {
    assert.deepEqual(withEngineSettings(OTHER, undefined, [ENGINE], true), {
      ...open({ password: secret }),
      ...defining(open(PROPERTIES)),
    });
  });

  it("stay in the plugin's section, as secrets too, if operators may have written them there", () => {
    const written = section({ password: text });
    const both = {
      ...section({ password: secret }),
      ...defining({ ...closed(PROPERTIES), 'x-falls-back': true }),
    };
    assert.deepEqual(withEngineSettings(OTHER, written, [ENGINE]), both);
    assert.deepEqual(withEngineSettings(OTHER, both, [ENGINE], true), both);
    const separate = { ...written, ...defining(closed(PROPERTIES)) };
    assert.deepEqual(withEngineSettings({ name: 'suite', services: [{}] }, written, [ENGINE]), separate);
    assert.deepEqual(withEngineSettings(OTHER, separate, [ENGINE]), separate);
  });

  it('are read back as sections, unlike other definitions and engines without settings', () => {
    const $defs = {
      'section:a': { ...closed({}), 'x-falls-back': true },
      'section:b': closed({}),
      'section:c': {},
      'other:section:': closed({}),
    };
    assert.deepEqual(engineSectionsOf({ $defs }), [
      { name: 'a', schema: closed({}), fallsBack: true },
      { name: 'b', schema: closed({}), fallsBack: false },
    ]);
    assert.deepEqual(engineSectionsOf(undefined), []);
    assert.deepEqual(definitionsIn({ engines: [{}, { definition: ENGINE }] }), [ENGINE]);
  });

  it('complete a schema that lacks a secret, and leave a complete one alone', () => {
    const missing = (schema: SectionSchema | undefined, definition: object = ENGINE): unknown =>
      missingSchemaOf({ manifest: OWN as never, schema }, { engines: [{ definition }] } as never);
    assert.deepEqual(missing(undefined), open(PROPERTIES));
    assert.deepEqual(missing(closed({ ...PROPERTIES, password: text })), closed(PROPERTIES));
    assert.deepEqual(
      [missing(closed(PROPERTIES)), missing(undefined, { name: 'shop' })],
      [undefined, undefined],
    );
  });

  it('are refused if only the schema marks one as secret, in a section that the engine may read', () => {
    const plain = { name: 'shop', schema: { properties: { password: text } } };
    const load = (manifest: object, schema: object, definition: object = plain): unknown =>
      missingSchemaOf({ manifest, schema } as never, { engines: [{ definition }] } as never);
    const marked = closed({ password: secret });
    const referring = { ...closed({ password: { $ref: '#/$defs/key' } }), $defs: { key: secret } };
    for (const [manifest, schema] of [
      [OWN, marked],
      [OWN, referring],
      [OTHER, marked],
      [OTHER, { ...closed({}), ...defining(marked) }],
    ] as const) {
      assert.throws(() => load(manifest, schema), {
        code: 'COTERIE_E_CONFIG_VALUE',
        message: /add 'password' to "secrets"/,
      });
      load(manifest, schema, ENGINE);
    }
    // These secrets belong to a service of the plugin.
    load(OWN, closed({ password: text, token: secret }));
    load(OTHER, { ...marked, ...defining(closed({ password: text })) });
  });

  it('are declared under the name of their engine, unless a plugin or the daemon has that name', () => {
    const $defs = Object.fromEntries(
      ['shop', 'totem', 'wire'].map((name) => [`section:${name}`, closed(PROPERTIES)]),
    );
    const wire = { name: 'wire', transports: ['wire'], transportCapabilities: { wire: {} } };
    const found = [
      { manifest: { name: 'suite', transports: [] }, schema: { $defs } },
      { manifest: wire },
    ] as never[];
    assert.deepEqual(declarationsOf({ found }), {
      pluginSchemas: new Map(Object.entries({ suite: { $defs }, shop: closed(PROPERTIES) })),
      engineSections: [{ name: 'shop', schema: closed(PROPERTIES), fallsBack: false }],
      transports: ['wire'],
      capabilities: new Map([['wire', {}]]),
    });
    const replaced = withSchemas({ found, isIncomplete: true }, new Map([['wire', text]]));
    assert.deepEqual(replaced, { found: [found[0], { manifest: wire, schema: text }], isIncomplete: true });
  });
});
