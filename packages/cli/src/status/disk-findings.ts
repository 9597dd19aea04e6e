import type { Finding } from '@coterie/cli-kit';
import { isMember } from './link-findings.js';
import type { Snapshot } from './snapshot.js';

/** Returns whether this node's own disk explains why it forms no ring, and has no quorum. */
export function waitsForDisk({ hungDisks = [], node }: Snapshot): boolean {
  return hungDisks.some((id) => id === node);
}

/** Finds nodes whose disks do not store the id of the next ring. */
export function diskFindings(now: Snapshot): Finding[] {
  return (now.hungDisks ?? []).map((node) => {
    const isOwn = node === now.node;
    const effect = isOwn || isMember(now, node) ? 'it cannot join a new ring' : 'it is not in the ring';
    return {
      severity: isOwn || !now.quorate ? 'error' : 'warning',
      what: `The disk of node ${node}${isOwn ? ' (this node)' : ''} does not answer, so ${effect}.`,
      hint: 'On that node, check the kernel log, and the device and file system that hold the state folder. The node rejoins when its disk responds again.',
    };
  });
}
