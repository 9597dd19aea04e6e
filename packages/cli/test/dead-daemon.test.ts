import assert from 'node:assert/strict';
import { checkDeadDaemon } from '../dist/doctor/dead-daemon.js';
import { thisMachine } from '../dist/doctor/machine.js';

describe('a daemon whose run folder systemd has removed', () => {
  const check = (result: string | undefined) =>
    checkDeadDaemon('/run/coterie', 'coterie.service', {
      ...thisMachine,
      read: () => undefined,
      ask: () => result,
    });

  it('is an error if its unit has failed', () => {
    for (const result of ['signal', 'oom-kill', 'watchdog', 'exit-code'])
      assert.equal(check(result)?.severity, 'error');
  });

  it('is none if it was stopped, or systemd does not answer', () => {
    for (const result of ['success', '', undefined]) assert.equal(check(result), undefined);
  });
});
