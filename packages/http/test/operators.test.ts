import assert from 'node:assert/strict';
import { Tokens } from '../dist/access/tokens.js';
import { tokensIn } from '../dist/daemon/token-file.js';

describe('The name of an operator', () => {
  const token = 'a-token-of-operator-1';

  it('leaves the rights of its token as they are', () => {
    const principalOf = (words: string) =>
      new Tokens({ full: tokensIn(`${token} ${words}`, new Set(), () => undefined) }).find(token);
    assert.deepEqual(principalOf('operator=ada'), { access: 'full', operator: 'ada' });
    assert.deepEqual(principalOf('operator=ada shop.order')?.only, new Set(['shop.order']));
    for (const invalid of ['operator=', 'operator=ada order', 'operator=ad\u00e4'])
      assert.equal(principalOf(invalid), undefined);
  });

  it('does not make a token with a misspelt or missing limit a full one', () => {
    for (const limit of [{ onyl: ['shop.order'] }, { only: undefined }])
      assert.throws(() => new Tokens({ full: { token, operator: 'ada', ...limit } as never }), TypeError);
  });
});
