/**
 * `node dist/example.js AMOUNT` adds AMOUNT to the counter. Without an amount, the program prints the current value and
 * then each new value.
 */
import { Counter } from './client.js';

await using counter = await Counter.connect();
const [, , amount] = process.argv;
if (amount !== undefined) {
  console.log(`node ${counter.nodeId}: ${await counter.add(BigInt(amount))}`);
} else {
  const changes = counter.changes();
  console.log(`${await counter.read()}`);
  for await (const { value } of changes) console.log(`${value}`);
}
