import assert from 'node:assert/strict';
import { CoterieError, declareErrors, errors } from '../dist/index.js';
import { describeError } from '../dist/host.js';

const own = declareErrors({
  ACME_E_FULL: { meaning: 'The shelf of the node named in the message is full.', remedy: 'Empty it.' },
});
type Codes = typeof own;
declare module '../dist/index.js' {
  interface DeclaredErrors extends Codes {}
}

describe('Codes of errors', () => {
  it('are explained, whoever has declared them', () => {
    const error = new CoterieError('ACME_E_FULL', 'node 3 has no room');
    assert.deepEqual(describeError(error.code), own.ACME_E_FULL);
    assert.deepEqual(describeError('COTERIE_E_CLIENT_ABSENT'), errors.COTERIE_E_CLIENT_ABSENT);
    assert.equal(describeError('ACME_E_UNKNOWN'), undefined);
    assert.equal(describeError('toString'), undefined);
  });

  it('keep their first words when another version of a package is loaded', () => {
    declareErrors({ ACME_E_FULL: { meaning: 'Full.', remedy: 'Wait.' } });
    assert.deepEqual(describeError('ACME_E_FULL'), own.ACME_E_FULL);
  });
});
