import assert from 'node:assert/strict';
import { load, threeNodes, totem } from './files.js';

describe('A file in uidgid.d', () => {
  function messagesFor(text: string): string[] {
    const { problems } = load(totem + threeNodes, { uidgidFiles: [{ file: 'uidgid.d/x', text }] });
    return problems.map(({ message }) => message);
  }

  it('may contain only uidgid sections, and the error names anything else', () => {
    assert.deepEqual(messagesFor('uidgid {\nuid: 5\n}\nuidgid {\ngid: 6\n}\n'), []);
    for (const [text, name] of [
      ['uid: 5\n', 'uid'],
      ['uidgid: 5\n', 'uidgid'],
      ['uidgids {\nuid: 5\n}\n', 'uidgids'],
      ['readers {\nuid: 5\n}\n', 'readers'],
    ] as const)
      assert.deepEqual(messagesFor(text), [`"${name}": only "uidgid { }" is allowed here.`]);
  });

  it('names an account by a whole 32-bit number, and anything else is looked up as a name', () => {
    assert.deepEqual(messagesFor('uidgid {\nuid: 4294967295\n}\n'), []);
    for (const name of ['4294967296', '0day', 'web0', '-1']) {
      assert.deepEqual(messagesFor(`uidgid {\nuid: ${name}\n}\n`), [`this host has no user "${name}".`]);
      assert.deepEqual(messagesFor(`uidgid {\ngid: ${name}\n}\n`), [`this host has no group "${name}".`]);
    }
  });

  it('is not checked any further if it has a syntax error', () => {
    assert.deepEqual(messagesFor('uidgid {\n}\n}\nuid: 5\n'), ['this closing brace has no opening brace']);
  });
});
