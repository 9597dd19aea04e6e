import { join } from 'node:path';
import type { Finding } from '@coterie/cli-kit';
import type { Machine } from './machine.js';

/**
 * Tells a daemon that has died from one that was stopped or never started. Call it only if none listens.
 * @param unit the daemon's systemd unit, if it has one
 */
export function checkDeadDaemon(
  runDir: string,
  unit: string | undefined,
  machine: Machine,
): Finding | undefined {
  const hint = 'Look for the cause with "coterie why" and in the system log, and start the daemon again.';
  // A daemon that stops removes this file.
  const pid = Number(machine.read(join(runDir, 'coteried.pid')));
  if (pid > 0) {
    const what = `The daemon at ${runDir} (process ${pid}) crashed or was killed. [COTERIE_E_CLIENT_ABSENT]`;
    return { severity: 'error', what, hint };
  }
  // systemd removes the whole run folder, however the daemon has ended.
  const result = unit && machine.ask('systemctl', 'show', '--property=Result', '--value', unit);
  if (!result || result === 'success') return undefined;
  return {
    severity: 'error',
    what: `${unit} has failed with the result "${result}". [COTERIE_E_CLIENT_ABSENT]`,
    hint,
  };
}
