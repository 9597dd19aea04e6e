import type { NodeId } from '@coterie/sdk';
import type { HistoryRecord } from '../record/record.js';

/** A record in words. Undefined: it is for programs only. */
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
      return `the daemon ended: ${record.why}`;
    case 'left':
      return `left ring ${record.ring}: ${record.why}`;
    case 'search':
      return `has tried ${record.rounds} times to form a ring`;
    case 'ring': {
      const news = [
        ...(record.left.length > 0 ? [`left: ${list(record.left)}`] : []),
        ...(record.joined.length > 0 ? [`joined: ${list(record.joined)}`] : []),
      ];
      return [`ring ${record.ring}: ${list(record.members)}`, ...news].join('; ');
    }
    case 'quorum':
      return `${record.quorate ? 'quorate' : 'not quorate'}${record.why === '' ? '' : `: ${record.why}`}`;
    case 'link': {
      const which = record.peer === 0 ? `link ${record.link}` : `link ${record.link} to ${name(record.peer)}`;
      return record.down ? `${which} is down: ${record.why}` : `${which} is up`;
    }
    case 'stall':
      return `the daemon did not run for ${record.time} ms`;
    case 'disk':
      return `the ring waited ${record.time} ms for the disk`;
    case 'goodbye':
      return `${name(record.from)} said that it leaves`;
    case 'asked':
      return `the ring is formed anew: ${record.why}`;
    case 'gap':
      return `${record.records} records are missing: ${record.why}`;
  }
}
