import type { Finding } from '@coterie/cli-kit';
import { oneWarning } from '../one-finding.js';
import type { Snapshot } from './snapshot.js';

/** Finds a quorum device that does not give this ring its votes. */
export function deviceFindings({ votes, device }: Snapshot): Finding[] {
  if (votes === undefined) return [];
  const has = (flag: string): boolean => votes.flags.includes(flag);
  if (!has('deviceRegistered') && device === undefined) return [];
  if (!has('deviceAlive')) {
    const how = has('deviceRegistered') ? 'has stopped polling' : 'has not registered';
    return oneWarning(
      `The quorum device casts no vote: it ${how} on this node.`,
      'Check whether corosync-qdevice is running here: systemctl status corosync-qdevice',
    );
  }
  if (!has('deviceCastsVote')) {
    return oneWarning(
      'The quorum device casts no vote: corosync-qnetd is unreachable, or has chosen another partition.',
      'Run "corosync-qdevice-tool -s" here, and check whether corosync-qnetd is running on its host.',
    );
  }
  const { withoutDevice = [] } = votes;
  if (withoutDevice.length === 0) return [];
  return oneWarning(
    `The quorum device casts no vote on node${withoutDevice.length > 1 ? 's' : ''} ${withoutDevice.join(', ')}.`,
    'Run "coterie status" on each of these nodes to see why.',
  );
}
