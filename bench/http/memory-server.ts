/* A member whose threads share one heap. It sends its URL, and then answers each message with its memory. */
import * as http from 'node:http';
import * as https from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from '@coterie/member';
import { defineEngine, table } from '@coterie/sdk/define';
import { NAME } from '@coterie/test-support/members/deployment';

const [, , pem] = process.argv;
const engine = defineEngine({
  name: NAME,
  durable: false,
  tables: { rows: table<number>() },
  expose: { calls: ['get'] },
  schemas: { get: [{ type: 'string' }] },
  commands: {},
  queries: { get: ({ rows }, key: string) => rows.get(key) ?? 0 },
});
const [member] = await join.local(1, { engines: [engine], thread: 'program', log: () => undefined });
await member!.ready;
// Verifying each JWT every 10 s would add garbage outside the heap.
const api = member!.http({
  engines: [engine],
  authenticate: ({ headers }) => ({ id: headers.authorization!.slice(-16) }),
});
const server = pem ? https.createServer({ key: pem, cert: pem }, api) : http.createServer(api);
server.listen(0, '127.0.0.1', () =>
  process.send!(`${pem ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`),
);
process.on('disconnect', () => process.exit());
process.on('message', () => {
  gc!();
  gc!();
  process.send!(process.memoryUsage());
});
