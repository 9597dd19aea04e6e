import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import type { Database } from '@coterie/contract';
import { type LoadInput, reviewReload, settingSources } from '../dist/index.js';
import { load, loaded, messagesOf, problemsOf, threeNodes, totem } from './files.js';

const text = { type: 'string' };
const secret = { type: 'string', 'x-secret': true };
const section = (properties: object) => ({ type: 'object', properties });
const PG = section({
  password: { ...secret, minLength: 7 },
  port: { type: 'integer' },
  ca: text,
  ca_file: text,
});
const pg = (lines: string): string => `${totem}${threeNodes}pg {\n${lines}\n}\n`;

describe('Settings of plugins', () => {
  let folder: string;
  const input = (schema: object = PG, isOfNode = true): Partial<LoadInput> => ({
    pluginSchemas: new Map([['pg', { ...schema }]]),
    sources: settingSources(folder, isOfNode),
  });
  const write = (content: string | Buffer): void => writeFileSync(join(folder, 'value'), content);

  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-secrets-'))));
  after(() => rmSync(folder, { recursive: true }));
  afterEach(() => delete process.env['PG_TEST']);

  describe('that are secret', () => {
    const declarations: Record<string, [schema: object, lines: string]> = {
      directly: [PG, 'password: hunter2'],
      'by a reference': [{ ...section({ a: { $ref: '#/$defs/a' } }), $defs: { a: secret } }, 'a: hunter2'],
      'beside a reference': [
        { ...section({ a: { $ref: '#/$defs/a', 'x-secret': true } }), $defs: { a: text } },
        'a: hunter2',
      ],
      'in one of its choices': [section({ a: { anyOf: [{ const: 'none' }, secret] } }), 'a: hunter2'],
      'in allOf': [{ ...section({ a: text }), allOf: [{ properties: { a: secret } }] }, 'a: hunter2'],
      'by a pattern': [{ type: 'object', patternProperties: { _key$: secret } }, 'a_key: hunter2'],
      'in a repeated section': [section({ a: { type: 'array', items: PG } }), 'a {\npassword: hunter2\n}'],
      'as a whole section': [
        section({ a: { ...section({ b: text }), 'x-secret': true } }),
        'a {\nb: hunter2\n}',
      ],
    };
    for (const [how, [schema, lines]] of Object.entries(declarations))
      it(`reach only their plugin, if declared ${how}`, () => {
        const configuration = loaded(pg(lines), input(schema));
        assert.match(JSON.stringify(configuration.section('pg')), /hunter2/);
        assert.doesNotMatch(inspect(configuration, { depth: null, maxArrayLength: null }), /hunter2/);
        assert.equal(configuration.secrets.redactor.text('a hunter2 b'), 'a (redacted) b');
        assert.deepEqual(configuration.secrets.keysOf('pg'), Object.keys(configuration.section('pg')));
      });

    it('are hidden in a section whose name is a misspelling of theirs, unlike its other keys', () => {
      const text = `${totem}${threeNodes}pgg {\npassword: hunter2\nport: 1\n}\nother {\npassword: public\n}\npg {\n}\n`;
      const configuration = load(text, input()).configuration!;
      assert.doesNotMatch(inspect(configuration, { depth: null, maxArrayLength: null }), /hunter2/);
      const values = ['pgg.port', 'other.password'].map((key) => configuration.keys.get(key)?.value);
      assert.deepEqual(values, ['1', 'public']);
      assert.deepEqual(configuration.section('pg'), {});
    });

    it('do not include an unknown setting outside of all sections', () => {
      const { configuration } = load(`other: public\n${pg('')}`, { ...input(), readableByOthers: true });
      assert.equal(configuration?.keys.get('other')?.value, 'public');
    });

    it('keep the whole section of a plugin that does not run yet out of the database', () => {
      const text = `${pg('port: 1')}later {\npassword: hunter2\n}\nother {\na: 1\n}\n`;
      const { keys } = load(text, { ...input(), withholds: (name) => name !== 'other' }).configuration!;
      assert.deepEqual(
        ['pg.port', 'later.password', 'other.a'].map((key) => keys.has(key)),
        [true, false, true],
      );
    });

    it('get no warning in a private file, or if they come from another file', () => {
      write('hunter2');
      assert.deepEqual(problemsOf(pg('password: hunter2'), { ...input(), readableByOthers: false }), []);
      assert.deepEqual(
        problemsOf(pg('password_file: value\nport: 1'), { ...input(), readableByOthers: true }),
        [],
      );
    });

    it('are not read from a file for a misspelt section', () => {
      const { configuration } = load(
        `${totem}${threeNodes}pgg {\npassword_file: ./absent\n}\npg {\n}\n`,
        input(),
      );
      assert.equal(configuration?.keys.get('pgg.password_file')?.value, './absent');
    });

    for (const lines of [
      'password: hunter',
      'password = hunter2',
      'password=hunter:2',
      'password:a{hunter2',
      'password:hunter2{',
      'password: a{hunter2',
      'password hunter}2',
      'pasword: hunter2',
      'password: wrapped\nhunter2',
      'inner {\npassword = hunter2\n}',
      'password_file: hunter2',
      'password_env: hunter2',
      '}\npg { password: hunter2',
      '}\npg.password: hunter2\npg {',
    ])
      it(`are not quoted in the problems of ${JSON.stringify(lines)}`, () => {
        const { problems, configuration } = load(pg(lines), input());
        assert.notEqual(problems.length, 0);
        assert.doesNotMatch(inspect([problems, configuration?.keys], { maxArrayLength: null }), /hunter/);
      });

    it('get a warning in a file that everybody can read', () => {
      const open = { ...input(), readableByOthers: true };
      assert.deepEqual(problemsOf(pg('password: hunter2'), open), ['25 W SECRET_EXPOSED']);
    });

    it('are redacted in the spellings of JSON, inspect and URLs', () => {
      const password = 'hun"t\\e\'r `@2';
      const url = `postgres://ada:${encodeURIComponent(password)}@db/shop`;
      const { redactor } = loaded(pg(`password: ${url}`), input()).secrets;
      for (const spelling of [
        url,
        password,
        JSON.stringify(password),
        inspect(password),
        inspect(new URL(url)),
      ])
        assert.doesNotMatch(redactor.text(spelling), /hun/);
    });

    it('are redacted where an error was truncated within them', () => {
      const { redactor } = loaded(pg('password: hunter2.secret'), input()).secrets;
      for (let kept = 4; kept < 14; kept++) {
        const error = `${'x'.repeat(500 - kept)}hunter2.secret`.slice(0, 500);
        for (const text of [error, `It has failed: ${error}. See the log.`])
          assert.doesNotMatch(redactor.text(text), /hunt/);
      }
      assert.equal(redactor.text('a hunter.'), 'a hunter.');
    });

    it('are named by a reload that changes them, and the old value stays redacted', () => {
      const file = pg('password_file: value');
      write('hunter2');
      const old = loaded(file, input());
      const database = { get: (key: string) => old.keys.get(key), keys: (): string[] => [] } as Database;
      const changed = () => reviewReload(old, load(file, input()), database).report.changed;
      assert.deepEqual(changed(), []);
      write('hunter3');
      assert.deepEqual(changed(), ['pg.password']);
      assert.equal(old.secrets.redactor.text('hunter2 hunter3'), '(redacted) (redacted)');
    });
  });

  describe('from a file or the environment', () => {
    it('have the types of their schema, and the database has only their places', () => {
      write('\ufeff {a}\n#b \r\n');
      process.env['PG_TEST'] = '5432';
      const { section, keys } = loaded(pg('password_file: value\nport_env: PG_TEST'), input());
      assert.deepEqual(section('pg'), { password: ' {a}\n#b ', port: 5432 });
      assert.deepEqual(
        [...keys.keys()].filter((key) => key.startsWith('pg.')),
        ['pg.password_file', 'pg.port_env'],
      );
    });

    it('may be saved as UTF-16 with a byte order mark', () => {
      write(Buffer.from('\ufeffh\u00fcnter2\r\n', 'utf16le'));
      assert.deepEqual(loaded(pg('password_file: value'), input()).section('pg'), {
        password: 'h\u00fcnter2',
      });
    });

    it('leave NAME_file to a plugin that accepts this name itself', () => {
      for (const schema of [PG, { ...section({ ca: text }), additionalProperties: true }])
        assert.deepEqual(loaded(pg('ca_file: value'), input(schema)).section('pg'), { ca_file: 'value' });
    });

    it('are refused with the reason if they cannot be read', () => {
      const refusal = (path: string): string => messagesOf(pg(`password_file: ${path}`), input());
      assert.match(refusal('./none'), /^test.conf:25: error: pg.password .* "\.\/none".*ENOENT.*SOURCE\]$/);
      assert.match(refusal(folder), /not a regular file/);
      for (const [content, reason] of [
        ['\n', /is empty/],
        [Buffer.from('hunter2', 'utf16le'), /not text in UTF-8/],
        [Buffer.from('h\u00fcnter2', 'latin1'), /not text in UTF-8/],
        ['x'.repeat(2 ** 20 + 1), /more than 1048576 bytes/],
      ] as const) {
        write(content);
        assert.match(refusal('value'), reason);
      }
    });

    it('are not read for a name that only resembles a reference, or that the plugin declares', () => {
      const declared = section({ password: secret, password_file: text, undefined: secret });
      const open = { ...declared, additionalProperties: true };
      const settings = { password_file: 'a', password_files: 'b', other: 'c' };
      const lines = Object.entries(settings).map(([key, value]) => `${key}: ${value}`);
      assert.deepEqual(loaded(pg(lines.join('\n')), input(open)).section('pg'), settings);
    });

    it('have their place quoted only if it cannot be the secret itself', () => {
      const isQuoted = (line: string): boolean => messagesOf(pg(line), input()).includes(line.split(' ')[1]!);
      const places = ['file: /none/a', 'file: ./none', 'file: ../none/a', 'env: PG_TEST'];
      for (const place of places) assert.equal(isQuoted(`password_${place}`), true, place);
      for (const place of ['file: hunt/er2', 'env: Hunter2', 'env: hunterX2', 'env: 1HUNTER'])
        assert.equal(isQuoted(`password_${place}`), false, place);
    });

    it('cannot be read by a caller without sources', () => {
      const { pluginSchemas } = input() as LoadInput;
      assert.deepEqual(problemsOf(pg('password_file: value'), { pluginSchemas }), ['25 E SOURCE']);
      assert.deepEqual(problemsOf(pg('password_env: PG_TEST'), { pluginSchemas }), ['25 W SOURCE']);
    });

    it('may be an empty list of variables, but not a missing one', () => {
      const schema = section({ environment: { type: 'array', items: { ...text, 'x-syntax': 'variable' } } });
      write('');
      assert.deepEqual(problemsOf(pg('environment_file: value'), input(schema)), []);
      assert.deepEqual(problemsOf(pg('environment_file: none'), input(schema)), ['25 E SOURCE']);
    });

    it('need their variable in the node, but not in a tool that checks the file', () => {
      assert.deepEqual(problemsOf(pg('password_env: PG_TEST'), input()), ['25 E SOURCE']);
      assert.deepEqual(problemsOf(pg('password_env: PG_TEST'), input(PG, false)), ['25 W SOURCE']);
    });
  });
});
