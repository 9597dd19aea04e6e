import { spawn } from 'node:child_process';
import { until as untilTrue, untilNone } from '@coterie/test-support';
import { hasEnded } from '@coterie/test-support/cluster/thread-states';

const PATIENCE = 100;

/** Returns whether a child has ended. The first look holds this process up past the timeout, and until the child is gone. */
function endsDuringStall(): () => boolean {
  const child = spawn('true');
  let stalled = false;
  return () => {
    if (!stalled) {
      const end = performance.now() + PATIENCE;
      while (performance.now() <= end || !hasEnded(child.pid!));
    }
    stalled = true;
    return child.exitCode !== null;
  };
}

describe('a wait of a test process that was held up', () => {
  it('looks again after reading what has happened meanwhile', async () => {
    const ended = endsDuringStall();
    await untilNone(() => (ended() ? undefined : 'it runs'), 'the end', PATIENCE);
    await untilTrue(endsDuringStall(), 'the end', PATIENCE);
  });
});
