/** `name-server.js ADDRESS FILE`: answers DNS queries for A records from a JSON file of addresses by name, which it reads each time. */
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';

const [address, file] = process.argv.slice(2) as [string, string];
const socket = createSocket('udp4');
socket.on('message', (query, from) => {
  const labels: string[] = [];
  let at = 12;
  for (let length; (length = query[at++]!) > 0; at += length)
    labels.push(query.toString('ascii', at, at + length));
  const known = (JSON.parse(readFileSync(file, 'utf8')) as Record<string, string[]>)[labels.join('.')] ?? [];
  const found = query.readUInt16BE(at) === 1 ? known : [];
  const header = [
    query[0]!,
    query[1]!,
    0x85,
    known.length > 0 ? 0x80 : 0x83,
    0,
    1,
    0,
    found.length,
    0,
    0,
    0,
    0,
  ];
  const records = found.flatMap((each) => [
    0xc0,
    12,
    0,
    1,
    0,
    1,
    0,
    0,
    0,
    0,
    0,
    4,
    ...each.split('.').map(Number),
  ]);
  socket.send(
    [Buffer.from(header), query.subarray(12, at + 4), Buffer.from(records)],
    from.port,
    from.address,
  );
});
socket.bind(53, address, () => console.log('listens'));
