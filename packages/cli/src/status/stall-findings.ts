import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

const LARGE_PACKETS =
  'Packets are being lost. If only large packets are lost, compare the MTU of the interfaces and switches';
const LOSS =
  'Pings are also being lost, so the loss affects packets of any size. Check the interfaces, cables and switch ports.';

const hints: Readonly<Record<string, string>> = {
  receive: `${LARGE_PACKETS}. With the udp transport, also check multicast.`,
  send: `${LARGE_PACKETS}. Also check the offload settings of that node's interface.`,
  synchronisation: 'Clients are blocked until synchronisation has finished. Check the log of that node.',
  'flow-control': 'Check that window_size and max_messages are the same on all nodes.',
};

/** Finds a ring that makes no progress, and a node that has left it for that reason. */
export function stallFindings({ stall, withdrawn, links }: Snapshot): Finding[] {
  const found: Finding[] = [];
  if (withdrawn !== undefined) {
    found.push({
      severity: 'error',
      what: `This node has left the ring, because the ring stalled with it: ${withdrawn}.`,
      hint: 'The node rejoins automatically, and the log says when. To rejoin immediately, restart the daemon.',
    });
  }
  if (stall !== undefined) {
    const lossy = ['receive', 'send'].includes(stall.cause) && links.some(({ loss }) => loss !== undefined);
    found.push({
      severity: stall.overdue ? 'error' : 'warning',
      what: `The ring ${stall.overdue ? 'is stalled' : 'is slow'}: ${stall.reason}.`,
      hint:
        (lossy ? LOSS : hints[stall.cause]) ??
        'If a node is down or partitioned, the others continue after the consensus timeout.',
    });
  }
  return found;
}
