import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Loaded, SectionSchema } from '../dist/index.js';
import { namesToResolve } from '../dist/names-to-resolve.js';
import { load, threeNodes, totem } from './files.js';

const sam = JSON.parse(
  readFileSync(new URL('../../engine-sam/config.schema.json', import.meta.url), 'utf8'),
) as SectionSchema;
const open = { type: 'object', properties: { host: { type: 'array' } }, additionalProperties: true };
const pluginSchemas = new Map([
  ['sam', sam],
  ['open', open],
]);
const HEAD = totem + threeNodes;

/** @param text its lines end with "; " */
function fileOf(text: string): string {
  return `${HEAD}${text.replaceAll(/; |(?<=\{) /g, '\n')}\n`;
}

function read(text: string, isOfProxmox = false): Loaded {
  const sources = { isOfNode: true, file: () => 'A=hunter2 and more', variable: () => '' };
  return load(fileOf(text), { pluginSchemas, sources, isOfProxmox });
}

function program(settings: string): string {
  return `sam { process { name: web; ${settings}; }; }`;
}

const LABELLED =
  'sam { process.a { name: a; command_file: /a; }; process.b { name: b; command: /b; user: shop; environment_file: /b.env; after.1: a; after.2: c; environment.x: X=hunter2; }; process.c { name: c; command: /c; }; }';

describe('A label', () => {
  it('changes nothing about a repeated section or setting, and reveals no variable', () => {
    const [labelled, plain] = [read(LABELLED), read(LABELLED.replaceAll(/\.\w(?= \{|:)/g, ''))];
    assert.deepEqual(labelled.problems, []);
    assert.deepEqual(labelled.configuration!.section('sam'), plain.configuration!.section('sam'));
    assert.deepEqual(labelled.configuration!.keys, plain.configuration!.keys);
    assert.ok(
      [...labelled.configuration!.keys.values()].every(({ value }) => !String(value).includes('hunter2')),
    );
    assert.deepEqual(namesToResolve({ file: '', text: fileOf(LABELLED), pluginSchemas }).users, ['shop']);
  });

  it('is one word after the whole name', () => {
    const isAccepted = (key: string): boolean =>
      read(program(`command: /a; ${key}: A=1`)).configuration !== undefined;
    assert.equal(isAccepted('environment.first-one'), true);
    assert.deepEqual(['environment.a.b', 'a.environment.b'].map(isAccepted), [false, false]);
  });

  it('is refused on a setting that cannot be repeated', () =>
    assert.equal(read(program('command: /a; user.1: shop')).configuration, undefined));

  it('stays a part of the name in a section that accepts any name', () =>
    assert.deepEqual(read('open { host.a: 1; }').configuration!.section('open'), { 'host.a': '1' }));
});

describe('A file that Proxmox VE manages', () => {
  /** Each case has a text, the line of its one warning within that text, and the warning. */
  const cases: Record<string, readonly [text: string, line: number, warning: RegExp]> = {
    'a blank in a command': [program('command: serve hunter2'), 4, /no blank.* script .*"command: PATH"/],
    'a tab in a command': [program('command: serve\thunter2'), 4, /no blank/],
    'a "#" in a variable': [
      program('command: /a; environment: A=#hunter2'),
      5,
      /"#".*"environment_file: PATH"/,
    ],
    'an empty value': ['open { a:; }', 2, /next word/],
    'a second program': [
      'sam { process { name: a; command: /a; }; process { name: b; command: /b; }; }',
      6,
      /second section "process".*"process\.first"/,
    ],
    'a second section': ['sam { }; sam { }', 3, /second section "sam"\. Write only one/],
    'a repeated setting': [
      program('command: /a; environment: A=1; environment: B=hunter2'),
      6,
      /only the last "environment".*"environment\.first"/,
    ],
    'no blank behind a colon': [program('command:/hunter2'), 4, /"command: VALUE"/],
    'no blank before a brace': ['sam{ }', 1, /"sam \{"/],
  };
  for (const [what, [text, line, warning]] of Object.entries(cases))
    it(`gets a warning for ${what}, and any other file does not`, () => {
      const { problems, configuration } = read(text, true);
      assert.deepEqual(
        problems.map((each) => each.line),
        [HEAD.split('\n').length - 1 + line],
      );
      assert.match(problems[0]!.message, warning);
      assert.doesNotMatch(problems[0]!.message, /hunter2/);
      assert.notEqual(configuration, undefined);
      assert.deepEqual(read(text).problems, []);
    });

  it('gets no warning for several nodes, labels, values from files, or a comment behind a command', () => {
    for (const text of [LABELLED, program('command: /a # the shop')])
      assert.deepEqual(read(text, true).problems, []);
  });
});
