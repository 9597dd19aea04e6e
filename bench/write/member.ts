// A member whose program writes for as long as its parent asks, and answers with the time of each write.
import type { JoinOptions } from '@coterie/member';
import { coterie, durable, volatile } from './engines.js';

export interface Order {
  readonly isDurable: boolean;
  readonly callers: number;
  readonly ms: number;
}

const KEYS = 1000;

process.once('disconnect', () => process.exit());
const options = JSON.parse(process.argv[2]!) as JoinOptions;
const member = await coterie.join({ ...options, engines: [volatile, durable] });
await member.ready;
const clients = [member.use(volatile), member.use(durable)];

async function write({ isDurable, callers, ms }: Order): Promise<number[]> {
  const client = clients[Number(isDurable)]!;
  const samples: number[] = [];
  const end = performance.now() + ms;
  const caller = async (): Promise<void> => {
    for (let start = performance.now(); start < end; start = performance.now()) {
      await client.add(`key ${samples.length % KEYS}`);
      samples.push(performance.now() - start);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return samples;
}

process.on('message', (order: Order) => void write(order).then((samples) => process.send!(samples)));
process.send!([]);
