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

  it('hides a secret in a comment, a misspelt setting and a broken line', () => {
    for (const line of ['# was hunter3', 'pasword: hunter3', 'password=hunter:3', 'a}\npassword: hunter3'])
      assert.doesNotMatch(diff(file(line)), /hunter/);
    assert.doesNotMatch(diff(file('password: hunter2').replace(/^/gm, '# ')), /hunter/);
  });
});
