// A member whose program writes for as long as its parent asks, and answers with the time of each write.
import type { JoinOptions } from '@coterie/member';
import { atRandomTimes } from '../arrivals.js';
import { coterie, durable, volatile } from './engines.js';

/** Either a number of callers write back to back, or a number of writes per second arrive at random times. */
export type Order = { readonly isDurable: boolean; readonly ms: number } & (
  | { readonly callers: number }
  | { readonly rate: number }
);

const KEYS = 1000;

process.once('disconnect', () => process.exit());
const options = JSON.parse(process.argv[2]!) as JoinOptions;
const member = await coterie.join({ ...options, engines: [volatile, durable] });
await member.ready;
const clients = [member.use(volatile), member.use(durable)];

async function write(order: Order): Promise<number[]> {
  const client = clients[Number(order.isDurable)]!;
  if ('rate' in order)
    return atRandomTimes(order.rate, order.ms, () => client.add(`key ${Math.floor(Math.random() * KEYS)}`));
  const samples: number[] = [];
  const end = performance.now() + order.ms;
  const caller = async (): Promise<void> => {
    for (let start = performance.now(); start < end; start = performance.now()) {
      await client.add(`key ${samples.length % KEYS}`);
      samples.push(performance.now() - start);
    }
  };
  await Promise.all(Array.from({ length: order.callers }, caller));
  return samples;
}

process.on('message', (order: Order) => void write(order).then((samples) => process.send!(samples)));
process.send!([]);
