import { columns, paint, printable } from '@coterie/cli-kit';
import type { Rates } from './rates.js';

export type Order = 'by name' | 'busiest first';

/** The output of `coterie top`. */
export function topScreen(now: Rates, order: Order): string[] {
  const { cluster, ring, nodes, node, token, messages, bytes, resent, queue } = now;
  const members = nodes.filter(({ member }) => member).length;
  const quorate = now.quorate ? paint.good('quorate') : paint.bad('not quorate');
  const where = `${ring} of cluster ${cluster || '(no name)'}: ${members} of ${nodes.length} nodes`;
  const pace = token === undefined ? 'No token' : `Token every ${token.toFixed(token < 10 ? 2 : 0)} ms`;
  const measured = nodes.some(({ latency }) => latency !== undefined);
  const nodeRows = sorted(nodes, order, ({ messages: rate }) => rate).map((each) => [
    `${each.nodeId}`,
    printable(each.name ?? ''),
    each.member ? 'member' : 'absent',
    count(each.messages),
    megabytes(each.bytes),
    ...(measured ? [each.latency?.toFixed(2) ?? ''] : []),
  ]);
  const engineRows = sorted(now.engines, order, ({ sent, received }) => sent + received).map((each) => [
    printable(each.name),
    count(each.sent),
    count(each.received),
    count(each.slow),
    `${each.programs}`,
  ]);
  const nodeHead = ['NODE', 'NAME', 'STATE', 'MSG/s', 'MB/s', ...(measured ? ['RTT ms'] : [])];
  const engineHead = ['ENGINE', 'SENT/s', 'RECEIVED/s', 'SLOW/s', 'PROGRAMS'];
  return [
    `${paint.title('Ring')} ${printable(where)}, ${quorate}, seen from ${node === undefined ? 'this node' : `node ${node}`}`,
    `${pace}, ${count(messages)} messages/s, ${megabytes(bytes)} MB/s, ${count(resent)} retransmissions/s, ${queue} queued`,
    '',
    ...table(nodeHead, nodeRows, 3),
    '',
    ...table(engineHead, engineRows, 1),
  ];
}

function table(head: readonly string[], rows: readonly string[][], numbers: number): string[] {
  const [first = '', ...others] = columns([head, ...rows], '', numbers);
  return [paint.title(first), ...others];
}

function sorted<T>(rows: readonly T[], order: Order, rate: (row: T) => number): readonly T[] {
  return order === 'by name' ? rows : rows.toSorted((a, b) => rate(b) - rate(a));
}

/** Whole numbers, but a rate below one a second is not nothing. */
function count(rate: number): string {
  return rate > 0 && rate < 1 ? '<1' : Math.round(rate).toLocaleString('en');
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}
