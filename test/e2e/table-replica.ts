/**
 * `table-replica.js NODE PORT...`: a member with a table. It prints each change of the table, and writes each `key=value` of its
 * input, again if that fails.
 */
import { createInterface } from 'node:readline';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { join } from '@coterie/member';
import { json } from '@coterie/sdk/json';

const [node, ...ports] = process.argv.slice(2).map(Number);
const places = ports.map((port, i) => [i + 1, { ring0_addr: '127.0.0.1', ring0_port: port }] as const);
const members = Object.fromEntries(places);
const member = await join({ cluster: 'tables', members, node: node!, key: 'a secret of the test of tables' });
const table = await (await CheckpointsClient.connect(member)).open('t', { value: json<string>() });

void (async () => {
  for await (const change of table.watch())
    console.log(change.kind === 'set' ? `${change.key}=${change.value}` : `${change.key} deleted`);
})();
console.log('open');
for await (const line of createInterface(process.stdin)) {
  const [key = '', value = ''] = line.split('=');
  await table.set(key, value).catch(() => table.set(key, value));
  console.log(`wrote ${key}`);
}
