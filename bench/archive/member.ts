// A member whose program changes as many orders as its parent asks for.
import { randomUUID } from 'node:crypto';
import { join, type JoinOptions } from '@coterie/member';
import { shop } from './engine.js';

export interface Order {
  readonly command: 'place' | 'pay';
  readonly writes: number;
  readonly callers: number;
}

const ROWS = 10_000;

process.once('disconnect', () => process.exit());
const member = await join({ ...(JSON.parse(process.argv[2]!) as JoinOptions), engines: [shop] });
await member.ready;
const client = member.use(shop);

async function write({ command, writes, callers }: Order): Promise<void> {
  let left = writes;
  const caller = async (): Promise<void> => {
    while (left-- > 0) {
      const total = Math.floor(Math.random() * 100_000);
      if (command === 'place') await client.place(left, randomUUID(), total);
      else await client.pay(Math.floor(Math.random() * ROWS), total);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

process.on('message', (order: Order) => void write(order).then(() => process.send!('done')));
process.send!('ready');
