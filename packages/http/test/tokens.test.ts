import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { Tokens, type TokenLists } from '../dist/access/tokens.js';

const TOKEN = 'made-up-token-16';
const OTHER = 'another-made-up-token';

describe('The option "tokens"', () => {
  function assertRefused(lists: object, message: RegExp): void {
    assert.throws(
      () => new Tokens(lists as TokenLists),
      { name: 'TypeError', message },
      JSON.stringify(lists),
    );
  }

  it('gives each token the rights of its list, and names its operator after its digest', () => {
    const tokens = new Tokens({ full: TOKEN, read: [OTHER] });
    const operator = `sha256:${hash('sha256', TOKEN).slice(0, 12)}`;
    assert.deepEqual(tokens.find(TOKEN), { access: 'full', operator });
    assert.equal(tokens.find(OTHER)?.access, 'read');
    assert.deepEqual(tokens.all, [tokens.find(TOKEN), tokens.find(OTHER)]);
  });

  it('accepts a token only exactly as it is written', () => {
    const tokens = new Tokens({ full: TOKEN });
    for (const text of [
      TOKEN.slice(0, -1),
      TOKEN.slice(1),
      `${TOKEN}x`,
      `${TOKEN} `,
      TOKEN.toUpperCase(),
      '',
    ])
      assert.equal(tokens.find(text), undefined, text);
  });

  it('refuses a token that is shorter than 16 characters or not printable ASCII', () => {
    for (const token of [TOKEN.slice(1), ` ${TOKEN}`, `${TOKEN}\n`, `${TOKEN}\u00e4`, undefined])
      for (const entry of [token, { token, only: [] }])
        assertRefused({ full: [entry] }, /at least 16 printable/);
  });

  it("takes an operator's name of 1 to 100 printable characters", () => {
    for (const operator of ['a', 'a'.repeat(100)])
      assert.deepEqual(new Tokens({ full: { token: TOKEN, operator } }).all, [{ access: 'full', operator }]);
    for (const operator of ['', 'a'.repeat(101), 'ada lovelace', 7])
      assertRefused({ full: { token: TOKEN, operator } }, /an operator has 1 to 100/);
  });

  it('restricts a token only by a list in which each name begins with an engine', () => {
    for (const only of [[], ['kv.set', 'shop-2.events.settled']])
      assert.deepEqual(new Tokens({ full: { token: TOKEN, only } }).find(TOKEN)?.only, new Set(only));
    for (const name of ['set', 'kv.', 'k.set', 'Shop.order', '2kv.set', 'kv.set kv.size'])
      assertRefused({ full: { token: TOKEN, only: ['kv.size', name] } }, /ENGINE\.METHOD/);
    for (const limit of [{}, { only: 'kv.set' }, { onyl: ['kv.set'] }])
      assertRefused({ full: { token: TOKEN, ...limit } }, /ENGINE\.METHOD/);
  });

  it('does not follow later changes of the list of names', () => {
    const only = ['kv.size'];
    const tokens = new Tokens({ full: { token: TOKEN, only } });
    only.push('kv.set');
    assert.deepEqual(tokens.find(TOKEN)?.only, new Set(['kv.size']));
  });

  it('takes a token twice only if the second entry changes nothing', () => {
    const [limited, named] = [
      { token: TOKEN, only: ['kv.size'] },
      { token: TOKEN, operator: 'ada' },
    ];
    assert.deepEqual(new Tokens({ full: [named, TOKEN] }).all, [{ access: 'full', operator: 'ada' }]);
    assertRefused({ full: TOKEN, read: TOKEN }, /both read-only and full/);
    assertRefused({ full: [limited, TOKEN] }, /listed twice/);
    assertRefused({ full: [TOKEN, limited] }, /listed twice/);
  });
});
