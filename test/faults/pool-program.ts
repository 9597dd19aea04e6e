/** A member whose peers have no addresses. It prints how long its own lookups take, and leaves. */
import { lookup } from 'node:dns/promises';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const { join } = (await import(pathToFileURL(process.argv[2]!).href)) as typeof import('@coterie/member');
const members = Object.fromEntries([1, 2, 3, 4, 5].map((id) => [id, `node${id}`]));
const member = await join({ cluster: 'pool', members, key: false });
let longest = 0;
for (let i = 0; i < 6; i++) {
  const began = performance.now();
  await lookup('localhost');
  longest = Math.max(longest, performance.now() - began);
  await setTimeout(500);
}
await member.close();
console.log(`longest lookup: ${Math.round(longest)}`);
