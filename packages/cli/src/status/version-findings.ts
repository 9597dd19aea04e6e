import type { Finding } from '@coterie/cli-kit';
import { oldDaemonFinding } from '../old-daemon.js';
import { oneWarning } from '../one-finding.js';
import type { Snapshot } from './snapshot.js';

/** Says if the daemon is too old for this command, and if the ring has several releases. */
export function versionFindings({ node = 0, versions = {} }: Snapshot): Finding[] {
  const tooOld = oldDaemonFinding(versions[node] ?? '');
  return [...(tooOld === undefined ? [] : [tooOld]), ...differentReleases(versions)];
}

function differentReleases(versions: Readonly<Record<string, string>>): Finding[] {
  const releases = [...new Set(Object.values(versions))];
  if (releases.length < 2) return [];
  const groups = releases.map((release) => {
    const nodes = Object.keys(versions).filter((node) => versions[node] === release);
    const name = release === 'unknown' ? 'an unknown one' : release;
    return `${name} on ${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;
  });
  return oneWarning(
    `The nodes run different releases of Coterie: ${groups.join('; ')}.`,
    'That is expected during a rolling upgrade. To finish it, upgrade and restart the other nodes one by one.',
  );
}
