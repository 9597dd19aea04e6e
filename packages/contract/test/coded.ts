import assert from 'node:assert/strict';
import { CoterieError, type ErrorCode } from '@coterie/contract';

/** For `assert.rejects` and its like: an error of ours with this code. */
export function coded(code: ErrorCode, message = /./) {
  return (error: unknown): true => {
    assert(error instanceof CoterieError, String(error));
    assert.equal(error.code, code);
    assert.match(error.message, message);
    return true;
  };
}
