import type { Finding } from '@coterie/cli-kit';
import { isTooOld, OLDEST_RELEASE } from '@coterie/core/project';

const RELEASE = 'runtime.ring.version';

/** Returns a warning if the daemon's release is too old for this command, and otherwise undefined. */
export function oldDaemonFinding(release: string): Finding | undefined {
  if (!isTooOld(release)) return undefined;
  return {
    severity: 'warning',
    what: `The daemon runs Coterie ${release}, which this command does not support.`,
    hint: `Use the command that came with the daemon, or upgrade the daemon to ${OLDEST_RELEASE}.`,
  };
}

/** Explains why a daemon may not have understood a request. Returns undefined if its release is not the cause, or is unknown. */
export async function oldDaemonNotice(runDir: string): Promise<string | undefined> {
  const { readKeys } = await import('@coterie/engine-confdb/internal');
  const keys = await readKeys(runDir, [RELEASE]).catch(() => undefined);
  // Only 0.1.0 lacks the key.
  const finding = keys && oldDaemonFinding(String(keys.get(RELEASE)?.value ?? '0.1.0'));
  return finding && `${finding.what} ${finding.hint}`;
}
