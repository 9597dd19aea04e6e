import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Loaded, SectionSchema } from '../dist/index.js';
import { load, threeNodes, totem } from './files.js';

const schema = JSON.parse(
  readFileSync(new URL('../../engine-sam/config.schema.json', import.meta.url), 'utf8'),
) as SectionSchema;
const HEAD = `${totem}${threeNodes}sam {\nprocess {\nname: web\ncommand: serve\n`;

function read(line: string, file = ''): Loaded & { program: Record<string, unknown> | undefined } {
  const result = load(`${HEAD}${line}\n}\n}\n`, {
    pluginSchemas: new Map([['sam', schema]]),
    sources: { isOfNode: true, file: () => file, variable: () => file },
  });
  const programs = result.configuration?.section('sam')['process'] as Record<string, unknown>[] | undefined;
  return { ...result, program: programs?.[0] };
}

function assertProblem({ problems }: Loaded, expected: RegExp): void {
  assert.deepEqual(
    problems.map(({ line }) => line),
    [HEAD.split('\n').length],
  );
  assert.match(`${problems[0]!.severity}: ${problems[0]!.message}`, expected);
  assert.doesNotMatch(problems[0]!.message, /hunter2/);
}

describe('The section of a program', () => {
  it('takes the usual spellings of a boolean', () => {
    const values = ['true', 'Yes', '1', 'False', 'OFF', '0'].map(
      (text) => read(`singleton: ${text}`).program?.['singleton'],
    );
    assert.deepEqual(values, [true, true, true, false, false, false]);
  });

  const mistakes: Record<string, RegExp> = {
    'directory: /srv # data': /^warning: .*part of the value/,
    'environment: A=hunter2 # old': /^warning: .*part of the value/,
    'environment: A="hunter2"': /^warning: .*quotes/,
    'environment: hunter2': /^error: .*invalid/,
    'health_command: "redis-cli -a hunter2 ping"': /^warning: .*quotes/,
    "health_command: 'redis-cli ping' # alive": /^warning: .*quotes/,
    'kill_timeout: 30': /^warning: .*write 30000/,
    'kill_timeout: 30s': /^error: .*milliseconds/,
    'health_interval: 10': /^error: .*milliseconds/,
    'singleton: yes # one': /^error: .*comment/,
  };
  for (const [line, expected] of Object.entries(mistakes))
    it(`gets the cause for ${line}`, () => assertProblem(read(line), expected));

  it('gets no warning for what works', () => {
    for (const line of [
      'health_command: "/my app/check" "a b" # ok',
      'kill_timeout: 0',
      'environment: A=#fff',
    ])
      assert.deepEqual(read(line).problems, [], line);
  });

  it('keeps the values of variables out of the database', () => {
    const { configuration, program } = read('environment: A=hunter2');
    assert.deepEqual(program?.['environment'], ['A=hunter2']);
    assert.equal(configuration?.keys.get('sam.process.environment')?.value, 'A=(redacted)');
  });

  describe('with environment_file', () => {
    const LINE = 'environment_file: /etc/web.env';

    it('has one variable a line', () => {
      const lines = [
        '# a',
        '; b',
        '',
        'A=x #y$z\\',
        ' export B = "c \\"d\\" " ',
        "C='\\$'",
        'D={"e":"f"}',
        'E=',
      ];
      const { program, problems } = read(LINE, lines.join('\r\n'));
      assert.deepEqual(program?.['environment'], ['A=x #y$z\\', 'B=c "d" ', 'C=\\$', 'D={"e":"f"}', 'E=']);
      assert.deepEqual(problems, []);
    });

    it('keeps a value of several lines as one variable, and says so', () => {
      for (const text of ['KEY=-----BEGIN\nhunter2\n-----END', `KEY=${'k'.repeat(64)}\nhunter2=`]) {
        const result = read(LINE, text);
        assert.deepEqual(result.program?.['environment'], [text]);
        assertProblem(result, /^warning: line 2 .* one variable/);
      }
    });

    it('names the line at fault in any other file', () =>
      assertProblem(read(LINE, '# web\nA=1\nhunter2'), /^error: line 3 /));
  });
});
