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

  it('is refused with the line of a file whose whole text is a value, and is not UTF-8', () =>
    assertProblem(read('health_command_file: /check', 'hunter2\n# \ufffd'), /^error: .*UTF-8 in line 2/));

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
    assert.equal(configuration?.keys.get('sam.process.web.environment')?.value, 'A=(redacted)');
  });

  it('has its own keys in the database', () => {
    const { configuration } = read('kill_timeout: 0\n}\nprocess {\nname: mail\ncommand: send');
    assert.deepEqual(
      [...configuration!.keys].flatMap(([key, { value }]) =>
        key.startsWith('sam.') ? `${key}=${value}` : [],
      ),
      [
        ...['sam.process.web.name=web', 'sam.process.web.command=serve', 'sam.process.web.kill_timeout=0'],
        ...['sam.process.mail.name=mail', 'sam.process.mail.command=send'],
      ],
    );
  });

  describe('with environment_file', () => {
    const LINE = 'environment_file: /etc/web.env';
    const BASE64 = 'aB3/'.repeat(15);

    /** Each case has a file, its variables, and the beginning of its one warning. */
    const cases: Record<string, readonly [file: string, variables: readonly string[], warning?: RegExp]> = {
      'one variable a line': [
        ['# a', '; b', '', 'A=x#y$z', ' export B = " c #d " ', "C='\\$'", 'D={"e":"f"}', 'E=', 'F=#fff'].join(
          '\r\n',
        ),
        ['A=x#y$z', 'B= c #d ', 'C=\\$', 'D={"e":"f"}', 'E=', 'F=#fff'],
      ],
      'comments that are not UTF-8': [
        '# Schl\ufffdssel\nA=1\n ; f\ufffdr\nB="x\ny" # \ufffd',
        ['A=1', 'B=x\ny'],
      ],
      'line ends of CR alone': ['A=1\rB=hunter2\r', ['A=1', 'B=hunter2']],
      'quoted values of several lines': [
        'A=1\r\nKEY="-----BEGIN \r\n\r\n# x\r\nhunter2=\r\n-----END"\nC=\'a\n"b"\' # note\nD=2',
        ['A=1', 'KEY=-----BEGIN \n\n# x\nhunter2=\n-----END', 'C=a\n"b"', 'D=2'],
      ],
      'a bare name': ['A=shop\nDEBUG\nB=hunter2', ['A=shop', 'B=hunter2'], /line 2 .*skipped/],
      'a bare name behind its only variable': ['A=shop\nDEBUG', ['A=shop'], /line 2 .*skipped/],
      'dotted names': ['A=shop\ndb.password=hunter2\nb-c=1', ['A=shop'], /lines 2, 3 .*skipped/],
      'text behind a quoted variable': ['A="shop"\nhunter2', ['A=shop'], /line 2 .*skipped/],
      'text behind a comment': ['# web\nA=1\nhunter2', ['A=1'], /line 3 .*skipped/],
      'comments behind values': [
        'A=1\nB=hunter2 # old\nC="live" # or test\nD= # none',
        ['A=1', 'B=hunter2 # old', 'C="live" # or test', 'D=# none'],
        /lines 2, 3, 4 .*comment is part/,
      ],
      'a quote that is not closed': [
        'A="hunter2\nB="b"\nC=\'c',
        ['A="hunter2', 'B=b', "C='c"],
        /lines 1, 3 .*quotes/,
      ],
      'a quote that takes in later assignments': [
        'A="hunter2\nB=1\nC=5"\nD=2',
        ['A=hunter2\nB=1\nC=5', 'D=2'],
        /line 1 .*assignments up to there/,
      ],
      'quoted base64': [`B="${BASE64}\nQQ=="`, [`B=${BASE64}\nQQ==`]],
      'the end of base64 without quotes': [
        `A=${BASE64}\nhunter2=\nB=${BASE64}\nQQ==`,
        [`A=${BASE64}`, 'hunter2=', `B=${BASE64}`, 'QQ=='],
        /lines 2, 4 .*end of a value in base64/,
      ],
      'a value of several lines without quotes, among other variables': [
        'A=1\nKEY=-----BEGIN\nhunter2\n-----END',
        ['A=1', 'KEY=-----BEGIN'],
        /lines 3, 4 .*skipped.*Put quotes around/,
      ],
      'variables below headings': ['A=shop\n[db]\nhost=x', ['A=shop', 'host=x'], /line 2 .*skipped/],
      'empty variables': ['A=1\nFOO=\nversion=\nApiKey=', ['A=1', 'FOO=', 'version=', 'ApiKey=']],
      backslashes: ['A=x\\\nB="c \\"d\\"\\n"', ['A=x\\', 'B=c "d"\\n'], /lines 1, 2 .*backslash/],
    };
    for (const [what, [file, variables, warning]] of Object.entries(cases))
      it(`reads ${what}`, () => {
        const result = read(LINE, file);
        assert.deepEqual(result.program?.['environment'], variables);
        if (warning === undefined) assert.deepEqual(result.problems, []);
        else assertProblem(result, new RegExp(`^warning: ${warning.source}`));
      });

    it('refuses a file whose only value continues without quotes, instead of cutting that value', () => {
      for (const text of [
        'KEY=-----BEGIN\nhunter2\n-----END',
        'KEY=-----BEGIN\nhunter2\nAA==\n-----END',
        'KEY={\n  "a": "b=hunter2"\n}',
        `KEY=${BASE64}\n${BASE64}\nhunter2=`,
      ])
        assertProblem(read(LINE, text), /^error: line 2 .*Put quotes around/);
    });

    it('refuses a name or a value that is not UTF-8, and names only the line', () => {
      for (const text of [
        'A=1\n# \ufffd\nB=hunter2\ufffd',
        'A=1\n\nB\ufffd=hunter2',
        'A=1\nB="hunter2\n# \ufffd\n"',
        'A=1\nDEBUG\nB=hunter2 # \ufffd',
        'A=1\n\nB=hunter2\0',
      ])
        assertProblem(read(LINE, text), /^error: line 3 of .*not text in UTF-8/);
    });

    it('names at most ten lines in a warning', () => {
      assertProblem(read(LINE, `A=1\n${'DEBUG\n'.repeat(10)}`), /lines 2, .*, 11 of /);
      assertProblem(read(LINE, `A=1\n${'DEBUG\n'.repeat(11)}`), /lines 2, .*, 11 and more of /);
    });

    it('refuses a file without any variable, and names the line', () =>
      assertProblem(read(LINE, '# web\nhunter2'), /^error: line 2 /));
  });
});
