import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { Redactor } from '../dist/diagnostics/redactor.js';

const MASK = '(redacted)';
const redacted = (secret: string, text: string): string => new Redactor([secret]).text(text);

describe('A redactor', () => {
  it('masks each occurrence of each secret, and nothing without secrets', () => {
    const text = 'hunter2, swordfish and xhunter2x';
    assert.equal(new Redactor(['hunter2', 'swordfish']).text(text), `${MASK}, ${MASK} and x${MASK}x`);
    assert.equal(new Redactor().text(text), text);
  });

  it('masks a secret of four characters, but no shorter one', () => {
    assert.equal(new Redactor(['abc', 'wxyz', '']).text('abc wxyz'), `abc ${MASK}`);
  });

  it('masks the whole of a secret that contains another one', () => {
    for (const secrets of [
      ['hunter', 'my-hunter2'],
      ['my-hunter2', 'hunter'],
    ])
      assert.equal(new Redactor(secrets).text('my-hunter2'), MASK);
  });

  it('does not show its secrets when it is inspected', () => {
    assert.doesNotMatch(inspect(new Redactor(['hunter2']), { showHidden: true }), /hunter2/);
  });

  for (const [what, secret, part] of [
    ['a line of a key, without its indentation', 'BEGIN\n  MIIBVQ \r\nEND!', 'MIIBVQ'],
    ['the password of a URL', 'postgres://ada:p%40ss@db/shop?to=a@b', 'p%40ss'],
    ['the decoded password of a URL', 'postgres://ada:p%40ss@db', 'p@ss'],
    ['the password of an invalid URL', 'postgres://ada:pa#ss/1@db', 'pa#ss/1'],
    ['a password that cannot be decoded', 'postgres://ada:100%@db', '100%'],
    ['a password among the words of a connection string', 'host=db password=hunter2 port=1', 'hunter2'],
    ['a password between semicolons', 'Server=db;PWD=hunter2;Port=1', 'hunter2'],
    ['each token in a query', 'https://db/?token=first&key=hunter2&b=1', 'hunter2'],
    ['the spelling of JSON', 'a"b\\c\n', 'a\\"b\\\\c\\n'],
    ['the spelling of inspect', 'a"b\'c\\', 'a"b\'c\\\\'],
    ['the spelling of inspect with escaped quotes', 'a"b\'c`', 'a"b\\\'c`'],
    ['the spelling in the password of a URL', 'a b&c', 'a%20b&c'],
    ['the spelling in a component of a URL', 'a b&c', 'a%20b%26c'],
    ['a secret with a lone surrogate', 'abc\ud800', 'abc\ud800'],
  ] as const)
    it(`masks ${what}`, () => assert.equal(redacted(secret, `<${part}>`), `<${MASK}>`));

  it('leaves the other parts of a connection string alone', () => {
    const text = 'postgres alice database shop';
    assert.equal(redacted('postgres://alice:hunter2@database/shop', text), text);
    assert.equal(redacted('user=alice password=hunter2 name=shop', text), text);
  });

  describe('that absorbs another', () => {
    it('masks the secrets of both, also through a function that was taken from it before', () => {
      const redactor = new Redactor(['hunter1']);
      const { text } = redactor;
      assert.equal(redactor.absorb(new Redactor(['hunter2'])), redactor);
      assert.equal(text('hunter1 hunter2'), `${MASK} ${MASK}`);
    });

    it('keeps all current secrets, and a thousand earlier ones', () => {
      const redactor = new Redactor(Array.from({ length: 1001 }, (_, at) => `s${at}-end`));
      assert.equal(redactor.text('s1000-end'), MASK);
      redactor.absorb(new Redactor(['hunter2']));
      assert.equal(redactor.text('hunter2 s999-end s1000-end'), `${MASK} ${MASK} s1000-end`);
    });
  });

  describe('with a text that may have been truncated', () => {
    const PADDING = '-'.repeat(500);
    const long = (text: string): string => redacted('hunter2.secret', PADDING + text).slice(PADDING.length);

    it('masks the beginning of a secret from a length of 500 characters', () => {
      assert.match(redacted('hunter2', 'hunt'.padStart(499)), / hunt$/);
      assert.match(redacted('hunter2', 'hunt'.padStart(500)), / \(redacted\)$/);
    });

    it('masks each beginning after which the text or a clause ends', () => {
      assert.equal(long('hunter2.sec'), MASK);
      for (const end of ' \n.,;)')
        assert.equal(long(`a hunte${end}b hunt${end}c`), `a ${MASK}${end}b ${MASK}${end}c`);
      assert.equal(redacted('hunter2', `hunter ${PADDING}`), `${MASK} ${PADDING}`);
    });

    it('keeps a shorter beginning, and a word that continues differently', () => {
      assert.equal(long('hun hunting hunter3 hunter'), `hun hunting hunter3 ${MASK}`);
    });
  });

  describe('with a line that was cut', () => {
    const rest = (before: string, text: string): string =>
      new Redactor(['hunter2-and-more', 'more-tea']).continuation(before, text);

    it('masks the rest of a secret, wherever the cut is', () => {
      const secret = 'hunter2-and-more';
      for (let cut = 1; cut < secret.length; cut++)
        assert.equal(rest(`a ${secret.slice(0, cut)}`, `${secret.slice(cut)} b`), `${MASK} b`);
    });

    it('masks a piece from the middle of a secret, and the end after such a piece', () => {
      assert.equal(rest('a hun', 'ter2'), MASK);
      assert.equal(rest('ter2', '-and-more b'), `${MASK} b`);
    });

    it('masks the longest rest if several secrets fit', () => {
      assert.equal(rest('hunter2-and-mo', 're-tea b'), `${MASK} b`);
    });

    it('masks only whole secrets unless both sides of the cut fit', () => {
      assert.equal(rest('a hunt', 'ing more-tea'), `ing ${MASK}`);
      assert.equal(rest('a punt', 'er2-and-more'), 'er2-and-more');
      assert.equal(rest('a more-tea', ' b'), ' b');
    });
  });

  describe('as a replacer of JSON', () => {
    const member = (value: unknown): unknown => new Redactor(['hunter2', '1000']).jsonMember(value);

    it('masks strings and the keys of objects', () => {
      assert.equal(member('a hunter2'), `a ${MASK}`);
      assert.deepEqual(member({ a: 1, hunter2: 2 }), { a: 1, [MASK]: 2 });
    });

    it('returns other values themselves, including an array with a secret as an index', () => {
      for (const value of [1000, null, undefined, true, { a: 1 }, new Array(1001).fill(0)])
        assert.equal(member(value), value);
    });
  });

  describe('that rethrows', () => {
    function thrown(error: unknown): unknown {
      try {
        return new Redactor(['hunter2']).rethrow(error);
      } catch (caught) {
        return caught;
      }
    }

    it('masks the texts of the error itself, and keeps its other properties', () => {
      const error = Object.assign(new TypeError('a hunter2'), { input: 'hunter2', errno: 2 });
      assert.equal(thrown(error), error);
      assert.deepEqual([error.message, error.input, error.errno], [`a ${MASK}`, MASK, 2]);
      assert.doesNotMatch(error.stack!, /hunter2/);
    });

    it('follows a chain of ten errors, so that a cycle of causes ends', () => {
      const errors = Array.from({ length: 11 }, () => new Error('hunter2'));
      errors.forEach((error, at) => (error.cause = errors[(at + 1) % errors.length]));
      thrown(errors[0]);
      assert.deepEqual(
        errors.map(({ message }) => message),
        [...new Array<string>(10).fill(MASK), 'hunter2'],
      );
    });

    it('masks a thrown string, and throws other values as they are', () => {
      assert.deepEqual(['a hunter2', 7, null].map(thrown), [`a ${MASK}`, 7, null]);
    });
  });
});
