import assert from 'node:assert/strict';
import { errorForCaller } from '../dist/handlers/user-errors.js';
import { LimitError } from '../dist/wire/limit-error.js';
import { writeValue } from '../dist/wire/values.js';

describe('The message of a fatal call', () => {
  const messageOf = (name: string, reason: string): string =>
    (errorForCaller(writeValue([name]), new LimitError('FATAL', reason)) as Error).message;

  it('begins with the name of the handler', () => {
    assert.equal(messageOf('grow', 'it has ended its thread'), 'grow: it has ended its thread');
    assert.equal(messageOf('grow', 'growAll has ended a process'), 'grow: growAll has ended a process');
  });

  it('does not repeat the name with which the verdict of a trial begins', () => {
    assert.equal(messageOf('grow', 'grow has ended a process'), 'grow has ended a process');
  });
});
