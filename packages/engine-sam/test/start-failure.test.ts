import assert from 'node:assert/strict';
import { launchCode } from '@coterie/cli-kit';
import { isFaultOfProgram, isProgramMissing } from '../dist/supervision/start-failure.js';

describe('a failed start', () => {
  const verdicts = (end: Omit<Parameters<typeof isProgramMissing>[0], 'kind'>): unknown[] => [
    isProgramMissing({ kind: 'not-started', ...end }),
    isFaultOfProgram({ kind: 'not-started', ...end }),
    launchCode(end.reason, end.code),
  ];

  it('is judged by its step and code, whatever its text says', () => {
    assert.deepEqual(verdicts({ reason: '', step: 'spawn', code: 'ENOENT' }), [true, true, 127]);
    assert.deepEqual(verdicts({ reason: '', step: 'chdir', code: 'EIO' }), [false, true, 126]);
    assert.deepEqual(verdicts({ reason: '', step: 'setuid' }), [false, true, 126]);
    assert.deepEqual(verdicts({ reason: '', step: 'keeper', code: 'ENOENT' }), [true, false, 127]);
    assert.deepEqual(verdicts({ reason: 'chdir ENOENT', step: 'spawn', code: 'ENOMEM' }), [
      false,
      false,
      126,
    ]);
  });
});
