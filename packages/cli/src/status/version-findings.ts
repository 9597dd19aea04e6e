import type { Finding } from '@coterie/cli-kit';
import { oneWarning } from '../one-finding.js';
import type { Snapshot } from './snapshot.js';

/** Names the members of each release, if the ring has several. */
export function versionFindings({ versions = {} }: Snapshot): Finding[] {
  const releases = [...new Set(Object.values(versions))];
  if (releases.length < 2) return [];
  const groups = releases.map((release) => {
    const nodes = Object.keys(versions).filter((node) => versions[node] === release);
    const name = release === 'unknown' ? 'an earlier one' : release;
    return `${name} on ${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;
  });
  return oneWarning(
    `The nodes run different releases of Coterie: ${groups.join('; ')}.`,
    'That is expected during a rolling upgrade. To finish it, upgrade and restart the other nodes one by one.',
  );
}
