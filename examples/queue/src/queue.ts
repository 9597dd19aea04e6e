import { defineEngine, event, table, type EngineTable, type TransactionContext } from '@coterie/sdk/define';

interface Job {
  readonly id: number;
  readonly body: string;
}

const tables = { counters: table<number>(), ready: table<Job, number>(), taken: table<Job, number>() };
const events = { ready: event<number>() };
type Context = TransactionContext<typeof tables, object, typeof events>;

const next = (counters: EngineTable<number>, name: string): number =>
  counters.set(name, (counters.get(name) ?? 0) + 1).get(name)!;

function release({ counters, ready, taken, emit }: Context, receipt: number): void {
  const job = taken.get(receipt);
  if (job === undefined) return;
  taken.delete(receipt);
  ready.set(next(counters, 'place'), job);
  emit('ready', job.id);
}

export const queue = defineEngine({
  name: 'queue',
  durable: true,
  tables,
  events,
  schemas: { add: [{ type: 'string' }], take: [{ type: 'integer', minimum: 1 }] },
  internal: { expire: release },
  commands: {
    add({ counters, ready, emit }, body: string) {
      const id = next(counters, 'job');
      ready.set(next(counters, 'place'), { id, body });
      emit('ready', id);
      return id;
    },
    /**
     * Returns the first job and hides it from other workers for `ms` milliseconds. Each time a job is taken, it comes
     * with a new receipt.
     */
    take({ counters, ready, taken, after }, ms: number) {
      const [first] = ready;
      if (first === undefined) return undefined;
      const [place, job] = first;
      const receipt = next(counters, 'receipt');
      ready.delete(place);
      taken.set(receipt, job);
      after(ms, 'expire', receipt);
      return { ...job, receipt };
    },
    done({ taken }, receipt: number) {
      if (!taken.delete(receipt)) throw new Error(`receipt ${receipt} has expired`);
    },
    release,
  },
  queries: { size: ({ ready, taken }) => ({ ready: ready.size, taken: taken.size }) },
});

export const plugin = queue;
