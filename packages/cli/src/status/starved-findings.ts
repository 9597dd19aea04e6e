import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

/** Names the members that lack CPU time, and says what that has done to the timeouts. */
export function starvedFindings({ starved = [], lengthenedToken, node: own }: Snapshot): Finding[] {
  const found = starved.map(({ node, percent }): Finding => ({
    severity: 'warning',
    what: `Node ${node}${node === own ? ' (this node)' : ''} is starved of CPU time: it was paused for ${percent} % of the time or more.`,
    hint: "The token passes through every node, so one slow node delays the messages of all nodes. Raise or remove that node's CPU limit, or take load off its machine.",
  }));
  if (lengthenedToken !== undefined) {
    found.push({
      severity: 'warning',
      what: `The members have lengthened the token timeout to ${lengthenedToken} ms, because some were paused repeatedly.`,
      hint: 'A failover takes longer while the timeout is lengthened. The members shorten the timeout again a minute or two after the last pause.',
    });
  }
  return found;
}
