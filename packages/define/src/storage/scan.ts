import type { ScanPage, ScanRequest } from '../wire/index.js';
import { prefixEnd, successor, writeLine, type Keyspace, type Pair } from './keyspace.js';

export const MAX_SCAN_PAIRS = 1000;
const MAX_SCAN_BYTES = 256 * 1024;

export function scan(keyspace: Keyspace, { prefix, after, limit }: ScanRequest): ScanPage {
  const to = prefixEnd(prefix);
  const pairs: Pair[] = [];
  let pair = keyspace.seek(after < prefix ? prefix : successor(after), to);
  for (let bytes = 0; pair !== undefined && pairs.length < Math.min(limit, MAX_SCAN_PAIRS);) {
    if ((bytes += Buffer.byteLength(writeLine(...pair))) > MAX_SCAN_BYTES && pairs.length > 0) break;
    pairs.push(pair);
    pair = keyspace.seek(successor(pair[0]), to);
  }
  return { pairs, hasMore: pair !== undefined };
}
