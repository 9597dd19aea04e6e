import assert from 'node:assert/strict';
import { QuorumWatch } from '../dist/quorum-watch.js';

/** Returns the warnings of a member whose quorum changes like this within five seconds. */
function warningsAfter(...changes: readonly boolean[]): readonly string[] {
  const warnings: string[] = [];
  const timer = { running: false, start: () => (timer.running = true), stop: () => (timer.running = false) };
  const cluster = { view: { members: [1, 2] }, onQuorum: (tell: () => void) => changes.forEach(tell) };
  const log = { info: () => undefined, warn: (line: string) => warnings.push(line) };
  const parts = [cluster, {}, { track: () => undefined }, { timer: () => timer }, log];
  new QuorumWatch(...(parts as unknown as ConstructorParameters<typeof QuorumWatch>)).start();
  return warnings;
}

describe('a member', () => {
  it('warns once of a short loss of quorum, when quorum returns', () =>
    assert.deepEqual(warningsAfter(true, false, true, true), [
      'had lost quorum, and with it any locks. It has quorum now, with members 1, 2',
    ]));

  it('does not warn while the cluster starts or stops', () =>
    assert.deepEqual(warningsAfter(false, true, false), []));
});
