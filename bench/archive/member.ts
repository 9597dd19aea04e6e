// A member whose program changes as many orders as its parent asks for.
import { randomUUID } from 'node:crypto';
import { join, type JoinOptions } from '@coterie/member';
import { shop } from './engine.js';

/** The work ends after this number of writes, or after this time. */
export interface Order {
  readonly command: 'place' | 'pay';
  readonly rows: number;
  readonly callers: number;
  readonly writes?: number;
  readonly seconds?: number;
}

process.once('disconnect', () => process.exit());
const member = await join({ ...(JSON.parse(process.argv[2]!) as JoinOptions), engines: [shop] });
await member.ready;
const client = member.use(shop);

/** Returns the number of writes. */
async function write(order: Order): Promise<number> {
  const { command, rows, callers, writes = Infinity, seconds = Infinity } = order;
  const end = performance.now() + 1000 * seconds;
  let count = 0;
  const caller = async (): Promise<void> => {
    while (count < writes && performance.now() < end) {
      const [key, total] = [count++ % rows, Math.floor(Math.random() * 100_000)];
      if (command === 'place') await client.place(key, randomUUID(), total);
      else await client.pay(Math.floor(Math.random() * rows), total);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return count;
}

process.on('message', (order: Order) => void write(order).then((count) => process.send!(count)));
process.send!(0);
