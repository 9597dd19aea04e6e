import type { Finding } from '@coterie/cli-kit';
import { roundedDuration } from '../live/duration.js';
import type { Snapshot } from './snapshot.js';

/** Names each node with a wrong clock once, and each engine whose time is wrong. */
export function clockFindings({ clocks = [] }: Snapshot): Finding[] {
  return clocks
    .filter(({ node }, at) => node === undefined || clocks.findIndex((other) => other.node === node) === at)
    .map(({ engine, node, ahead }) => {
      const by = `${roundedDuration(ahead)} ${ahead > 0 ? 'ahead of' : 'behind'}`;
      return node === undefined
        ? {
            severity: 'warning',
            what: `The time of the engine ${engine} is ${by} the clocks of most nodes.`,
            hint: `Check the clocks of the nodes. If they are correct, run: coterie clock ${engine} --reset`,
          }
        : {
            severity: 'warning',
            what: `The clock of node ${node} is ${by} the time of the cluster.`,
            hint: `Engines ignore this clock as long as most clocks are correct. Correct the clock, and run NTP on that node. "coterie clock ${engine}" shows all clocks.`,
          };
    });
}
