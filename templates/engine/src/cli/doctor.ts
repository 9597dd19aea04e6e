import type { DoctorCheck, Finding } from '@coterie/cli-kit';
import { MAX_LINE_BYTES } from '../messages.js';

/** If the board is larger than this many bytes, sending its snapshot delays a node that joins. */
const LARGE = 1024 * 1024;

/**
 * `coterie doctor` runs this check. The check runs outside the daemon, so it may also read files or connect to the
 * daemon as a client.
 */
export const check: DoctorCheck = ({ configuration }) => {
  if (configuration === undefined) return [];
  const keep = Number(configuration.section['keep']);
  const large: Finding = {
    severity: 'warning',
    what: `With keep: ${keep}, the snapshot for a node that joins can exceed 1 MiB.`,
    hint: `Set keep to ${Math.floor(LARGE / MAX_LINE_BYTES)} or less in the section __name__ on every node.`,
  };
  return [{ area: '__name__', findings: keep * MAX_LINE_BYTES > LARGE ? [large] : [] }];
};
