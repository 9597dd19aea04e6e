import assert from 'node:assert/strict';
import { parseConf } from '../dist/configuration/parser.js';

describe('A syntax error', () => {
  const messagesOf = (text: string): string =>
    parseConf({ text, secretSections: ['pg-main'] })
      .problems.map(({ message }) => message)
      .join('\n');

  it('does not quote a line in or at the start of a section with secrets, however deep', () => {
    for (const text of ['pg-main hunter2', 'pg-main {\nhunter2\n}', 'pg-main {\na {\nhunter2\n}\n}'])
      assert.match(messagesOf(text), /^"\(hidden\)" is neither/);
    for (const text of ['pg shown', 'shop {\nshown\n}', 'pg-main {\n}\nshown', '=pg-main shown'])
      assert.match(messagesOf(text), /shown/);
  });

  it('quotes only the name of the settings key and environment', () => {
    assert.match(messagesOf('key hunter2'), /^"key \.\.\." is neither/);
    assert.match(messagesOf('environment a=hunter2'), /^"environment \.\.\." is neither/);
    for (const text of ['keyfile shown', 'a key shown']) assert.match(messagesOf(text), /shown/);
  });

  it('does not quote the assignment of a variable in upper case', () => {
    for (const text of ['A=hunter2', 'env DB_URL2=hunter2']) assert.match(messagesOf(text), /^"\(hidden\)"/);
    for (const text of ['token=shown', 'maxA=shown', 'A shown=']) assert.match(messagesOf(text), /shown/);
  });

  it('is reported for a section without a name, and for text behind its brace', () => {
    assert.match(messagesOf(': {\n}'), /^there is no section name/);
    assert.match(messagesOf('shop { shown\n}'), /^the text "shown" follows the opening brace/);
    assert.deepEqual(parseConf({ text: 'shop : {\n}' }).root.items, [
      { kind: 'section', name: 'shop', line: 1, endLine: 2, items: [] },
    ]);
  });

  it('does not take a secret with a brace for the name of a section', () => {
    for (const text of [
      'key hunter2{',
      'pg-main {\nhunter2{a\n}',
      'pg-main {\na hunter2 {\n}',
      'pg-main {\nhunter2{a',
    ])
      assert.doesNotMatch(messagesOf(text), /hunter2|^$/);
    for (const text of ['pg-main {\nshown.a  {\n', 'pg-main {\nshown{\n', 'shown a {'])
      assert.match(messagesOf(text), /closing brace of "shown/);
  });
});
