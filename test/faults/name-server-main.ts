/** A name server for scenarios. It reads its zone from the file in its argument at each query, and prints the queries. */
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import type { Zone } from './name-server.js';

const HEADER = 12;
const Type = { a: 1, aaaa: 28 } as const;
const NXDOMAIN = 3;

/** @param address IPv6 with at most one `::` */
function bytesOf(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const [head = [], tail = []] = address.split('::').map((half) => half.split(':').filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex');
}

function record(type: number, address: string): Buffer {
  const data = bytesOf(address);
  // A pointer to the name in the question, the type, class IN, and a TTL of 0.
  return Buffer.concat([Buffer.from([0xc0, HEADER, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length]), data]);
}

const socket = createSocket('udp4');
socket.on('message', (query, from) => {
  const { names, delay = 0, silent = false } = JSON.parse(readFileSync(process.argv[2]!, 'utf8')) as Zone;
  const labels: string[] = [];
  let at = HEADER;
  for (; query[at]! > 0; at += query[at]! + 1)
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  const [name, type] = [labels.join('.'), query.readUInt16BE(at + 1)];
  console.log(name);
  if (silent) return;
  const found = (names[name] ?? []).filter((address) => type === (isIPv4(address) ? Type.a : Type.aaaa));
  const head = Buffer.from(query.subarray(0, at + 5)).fill(0, 6, HEADER);
  head.writeUInt16BE(0x8580 | (name in names ? 0 : NXDOMAIN), 2);
  head.writeUInt16BE(found.length, 6);
  const answer = Buffer.concat([head, ...found.map((address) => record(type, address))]);
  setTimeout(() => socket.send(answer, from.port, from.address), name in names ? delay : 0);
});
socket.bind(53, () => console.log('ready'));
