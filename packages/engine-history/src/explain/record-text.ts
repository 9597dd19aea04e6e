import type { NodeId } from '@coterie/sdk';
import type { HistoryRecord } from '@coterie/sdk/history';

/** A record in words. Returns undefined if it is for programs only. */
export function recordText(
  record: HistoryRecord,
  names: Readonly<Record<string, string>>,
): string | undefined {
  const name = (node: NodeId) => names[node] ?? `node ${node}`;
  const list = (nodes: readonly NodeId[]) => nodes.map(name).join(', ');
  switch (record.kind) {
    case 'node':
    case 'synchronised':
      return undefined;
    case 'start':
      return 'the daemon started';
    case 'end':
      return `the daemon shut down: ${record.why}`;
    case 'left':
      return `left ring ${record.ring}: ${record.why}`;
    case 'search':
      return `no ring after ${record.rounds} attempts`;
    case 'ring': {
      const news = [
        ...(record.left.length > 0 ? [`left: ${list(record.left)}`] : []),
        ...(record.joined.length > 0 ? [`joined: ${list(record.joined)}`] : []),
      ];
      return [`ring ${record.ring}: ${list(record.members)}`, ...news].join('; ');
    }
    case 'quorum':
      return `${record.quorate ? 'quorate' : 'not quorate'}${record.why === '' ? '' : `: ${record.why}`}`;
    case 'link':
      return linkText(record, name(record.peer));
    case 'stall':
      return `the daemon stalled for ${record.time} ms`;
    case 'pings':
      return `pings to ${record.peers.map(name).join(', ')} are still lost`;
    case 'clock':
      return `the clock stepped ${record.step < 0 ? 'back' : 'forward'} by ${(Math.abs(record.step) / 1000).toFixed(1)} s`;
    case 'disk':
      return `the ring waited ${record.time} ms for the disk`;
    case 'goodbye':
      return record.crashed === true
        ? `the daemon of ${name(record.from)} died`
        : `${name(record.from)} sent a leave message`;
    case 'asked':
      return typeof record.quarantined === 'number'
        ? `${name(record.quarantined)} is quarantined: ${record.why}`
        : `asked for a new ring: ${record.why}`;
    case 'gap':
      return `${record.records} records dropped: ${record.why}`;
  }
}

export function linkText({ link, peer, down, why }: HistoryRecord<'link'>, peerName: string): string {
  return `link ${link}${peer === 0 ? '' : ` to ${peerName}`} is ${down ? `down: ${why}` : 'up'}`;
}
