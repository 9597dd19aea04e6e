/** `npm run example -- TEXT` connects to the daemon on this machine, adds a line to the board and prints all lines. */
import { __Name__Client } from './client.js';

await using board = await __Name__Client.connect();
const last = await board.say(process.argv.slice(2).join(' ') || 'hello');
await using again = await __Name__Client.connect();
for await (const { number, node, text } of again.lines()) {
  console.log(`${number} node ${node}: ${text}`);
  if (number >= last) break;
}
