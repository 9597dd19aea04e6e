import type { NodeId } from '../ring.js';
import { withCode } from './legacy.js';
import { parseRecord, type HistoryRecord } from './record.js';

/** The smallest jump of a clock, in milliseconds, that counts as one. */
const MIN_CLOCK_JUMP_MS = 1000;

/** The parsed history of one node, with the oldest record first. */
export interface NodeHistory {
  readonly node: NodeId;
  /** The names of the nodes, keyed by node id. */
  readonly names: Readonly<Record<string, string>>;
  readonly records: readonly HistoryRecord[];
  /** The number of lines that could not be read. */
  readonly damaged: number;
}

/**
 * Parses the lines of a node's history. If the machine's wall clock has jumped, the timestamps of earlier records are
 * shifted by the same amount, so that their order and the intervals between them stay correct. Returns undefined if the
 * node cannot be identified.
 * @param node the id of the node that wrote the history, in case the lines that identify it are damaged
 */
export function readHistory(text: string, node: NodeId): NodeHistory;
export function readHistory(text: string): NodeHistory | undefined;
export function readHistory(text: string, node?: NodeId): NodeHistory | undefined {
  const records: HistoryRecord[] = [];
  let damaged = 0;
  for (const line of text.split('\n')) {
    if (line === '') continue;
    const record = parseRecord(line);
    if (record === undefined) damaged++;
    else records.push(withCode(record));
  }
  const owner = records.findLast((record) => record.kind === 'node');
  const id = node ?? owner?.node;
  return id === undefined
    ? undefined
    : { node: id, names: owner?.names ?? {}, records: inOrder(records), damaged };
}

function inOrder(records: readonly HistoryRecord[]): HistoryRecord[] {
  const ordered: HistoryRecord[] = [];
  let shift = 0;
  for (const [i, record] of [...records.entries()].reverse()) {
    const next = records[i + 1];
    if (next !== undefined) {
      const sameBoot = next.up >= record.up;
      const passed = sameBoot ? next.up - record.up : 0;
      const setBack = record.at + passed - next.at;
      // Between two lives of the daemon, time that seems to be missing may have been a reboot.
      const sameLife = sameBoot && next.kind !== 'start' && next.kind !== 'node';
      if (setBack > MIN_CLOCK_JUMP_MS || (sameLife && setBack < -MIN_CLOCK_JUMP_MS)) shift += setBack;
    }
    ordered.push(shift === 0 ? record : { ...record, at: record.at - shift });
  }
  return ordered.reverse();
}
