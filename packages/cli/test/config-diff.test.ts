import assert from 'node:assert/strict';
import { configDiff } from '../dist/config-diff.js';

describe('The diff of two configurations', () => {
  const file = (line: string, token = 1000): string => `pg {\n  ${line}\n}\ntotem {\n  token: ${token}\n}\n`;
  const diff = (after: string): string => configDiff(file('password: hunter2'), after, ['pg']).join('\n');

  it('shows that a secret changes, and the values of other sections', () => {
    assert.equal(
      diff(file('password: hunter3', 2000)),
      '@@ -1,6 +1,6 @@\n pg {\n-  password: (hidden)\n+  password: (hidden)\n }\n totem {\n-  token: 1000\n+  token: 2000\n }',
    );
  });

  it('hides the values of environment variables, but not their names', () => {
    const shown = (line: string): string => configDiff('', `sam {\n${line}\n}\n`, [])[2]!;
    for (const start of [
      'environment: DB_URL=',
      'environment: db_url=',
      '# environment: A=',
      'enviroment: PW=',
    ])
      assert.equal(shown(`${start}hunter2=x`), `+${start}(hidden)`);
    assert.equal(shown('command: serve --port=80'), '+command: serve --port=80');
  });

  /** Returns how the lines are shown if a change adds them. */
  const added = (...lines: string[]): string[] =>
    configDiff('', `${lines.join('\n')}\n`, ['pg', 'my-db'])
      .slice(1)
      .map((line) => line.slice(1));

  it('hides a variable wherever it stands, but no other assignment', () => {
    for (const start of ['  #  environment: a=', 'command: env A=', 'command: env DB_2=', 'DB_URL='])
      assert.deepEqual(added(`${start}hunter2`), [`${start}(hidden)`]);
    for (const line of [
      'command: run environment a=1',
      'environments: a=1',
      'command: aB=1',
      'command: Ab=1',
    ])
      assert.deepEqual(added(line), [line]);
  });

  it('shows the structure of a section with secrets, and the sections around it', () => {
    const lines = [
      'a: 1',
      '  my-db {',
      '',
      'sub-1{',
      '  db.pass-word: hunter2',
      '  # hunter2',
      '  }',
      '}',
      'b: 2',
    ];
    const hidden = lines.map((line) => line.replace('# ', '#').replace('hunter2', '(hidden)'));
    assert.deepEqual(added(...lines), hidden);
  });

  it('hides the rest of such a section after a line that begins with its name', () => {
    assert.doesNotMatch(added('pg {', 'pg: 1', 'a: hunter2', '}').join(), /hunter2/);
    assert.deepEqual(added('shop {', 'pg {', 'a: hunter2', '}', 'b: 1', '}').slice(2, 5), [
      'a: (hidden)',
      '}',
      'b: 1',
    ]);
  });

  it('hides a line that only begins or ends like a brace', () => {
    assert.deepEqual(
      added('pg {', 'a hunter2 {', '} hunter2', 'hunter2').slice(1),
      Array(3).fill('(hidden)'),
    );
  });

  it('hides a section that was commented out, as far as the comment goes', () => {
    assert.deepEqual(added('# a', '# pg {', '  # b: hunter2', '# }', 'c: 1 # d', '# e'), [
      ...['# a', '#(hidden)', '  #(hidden)', '#(hidden)', 'c: 1 # d', '# e'],
    ]);
    assert.deepEqual(added('pg {', '}', '# a'), ['pg {', '}', '# a']);
    assert.deepEqual(added('# a', '# b', '# c'), ['# a', '# b', '# c']);
    assert.deepEqual(added('pg {', '# a', '# b', '}', 'c: 1').at(-1), 'c: 1');
  });

  it('judges each line by its own file, also where the two files have drifted apart', () => {
    const [plain, secret] = ['a: 1\nb: 2\n', 'pg {\nc: hunter2\n}\n'];
    const lines = (before: string, after: string): string =>
      configDiff(before, after, ['pg']).slice(1).join();
    assert.equal(lines(plain, secret + plain), '+pg {,+c: (hidden),+}, a: 1, b: 2');
    assert.equal(lines(secret + plain, plain), '-pg {,-c: (hidden),-}, a: 1, b: 2');
    for (const [before, after] of [
      ['shop {\nc: hunter2\n}\n', secret],
      [secret, 'shop {\nc: hunter2\n}\n'],
    ] as const)
      assert.match(lines(before, after), /, c: \(hidden\), }$/);
  });

  it('hides a secret in a comment, a misspelt setting and a broken line', () => {
    for (const line of ['# was hunter3', 'pasword: hunter3', 'password=hunter:3', 'a}\npassword: hunter3'])
      assert.doesNotMatch(diff(file(line)), /hunter/);
    assert.doesNotMatch(diff(file('password: hunter2').replace(/^/gm, '# ')), /hunter/);
  });
});
