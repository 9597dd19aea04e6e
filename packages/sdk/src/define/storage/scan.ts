import { prefixEnd, successor, writeLine, type Keyspace, type Pair } from './keyspace.js';
import type { Lines } from '../wire.js';

/* The request `scan`: `text` has a prefix, a tab and the last key that the client has, and `first` the number of pairs. */

export const MAX_SCAN_PAIRS = 1000;
const MAX_SCAN_BYTES = 256 * 1024;

/** The answer has a line for each pair. `floor` is 1 if there are more. */
export function scan(keyspace: Keyspace, { first: limit, text }: Lines): Lines {
  const [prefix = '', after = ''] = text.split('\t', 2);
  const to = prefixEnd(prefix);
  const lines: string[] = [];
  let pair = keyspace.seek(after < prefix ? prefix : successor(after), to);
  for (let bytes = 0; pair !== undefined && lines.length < Math.min(limit, MAX_SCAN_PAIRS);) {
    const line = writeLine(...pair);
    if ((bytes += Buffer.byteLength(line)) > MAX_SCAN_BYTES && lines.length > 0) break;
    lines.push(line);
    pair = keyspace.seek(successor(pair[0]), to);
  }
  return { first: lines.length, floor: Number(pair !== undefined), text: lines.join('\n') };
}

export function pairsOf({ first: count, text }: Lines): Pair[] {
  return text
    .split('\n', count)
    .map((line) => [line.slice(0, line.indexOf('\t')), line.slice(line.indexOf('\t') + 1)]);
}
