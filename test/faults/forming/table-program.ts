/** Adds its argument to a durable table, and prints all keys of the table. */
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { retry } from '@coterie/sdk/client';

const patience = { timeout: 45_000 };
await using checkpoints = await CheckpointsClient.connect();
const table = await retry(() => checkpoints.open('forming', { durable: true }), patience);
await retry(() => table.set(process.argv[2]!, Uint8Array.of(1)), patience);
const keys: string[] = [];
for await (const [key] of table) keys.push(key);
console.log(keys.sort().join(' '));
