import { defineEngine, event, table, type EngineTable } from '@coterie/sdk/define';

interface Job {
  readonly id: number;
  readonly body: string;
}

const next = (counters: EngineTable<number>, name: string): number =>
  counters.set(name, (counters.get(name) ?? 0) + 1).get(name)!;

export const queue = defineEngine({
  name: 'queue',
  durable: true,
  tables: { counters: table<number>(), ready: table<Job, number>(), taken: table<Job, number>() },
  events: { ready: event<number>() },
  schemas: { add: [{ type: 'string' }], take: [{ type: 'integer', minimum: 1 }] },
  internal: {
    expire({ ready, taken, emit }, receipt: number) {
      const job = taken.get(receipt);
      if (job === undefined) return;
      taken.delete(receipt);
      ready.set(job.id, job);
      emit('ready', job.id);
    },
  },
  commands: {
    add({ counters, ready, emit }, body: string) {
      const id = next(counters, 'job');
      ready.set(id, { id, body });
      emit('ready', id);
      return id;
    },
    /** Hides the oldest job from other workers for `ms`. Each delivery has a new receipt. */
    take({ counters, ready, taken, after }, ms: number) {
      const [job] = ready.values();
      if (job === undefined) return undefined;
      const receipt = next(counters, 'receipt');
      ready.delete(job.id);
      taken.set(receipt, job);
      after(ms, 'expire', receipt);
      return { ...job, receipt };
    },
    done({ taken }, receipt: number) {
      if (!taken.delete(receipt)) throw new Error(`receipt ${receipt} has expired`);
    },
    release: ({ after }, receipt: number) => void after(0, 'expire', receipt),
  },
  queries: { size: ({ ready, taken }) => ({ ready: ready.size, taken: taken.size }) },
});

export const plugin = queue;
