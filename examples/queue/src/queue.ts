import { defineEngine, event } from '@coterie/sdk/define';

interface Job {
  readonly id: number;
  readonly body: string;
}

export const queue = defineEngine({
  name: 'queue',
  durable: true,
  state: () => ({
    jobs: 0,
    receipts: 0,
    ready: new Set<Job>(),
    taken: new Map<number, { job: Job; timer: number }>(),
  }),
  events: { ready: event<number>() },
  schemas: { add: [{ type: 'string' }], take: [{ type: 'integer', minimum: 1 }] },
  commands: {
    add({ state, emit }, body: string) {
      const id = ++state.jobs;
      state.ready.add({ id, body });
      emit('ready', id);
      return id;
    },
    /** Hides the first job from other workers for `ms`. Each delivery has a new receipt. */
    take({ state, after }, ms: number) {
      const [job] = state.ready;
      if (job === undefined) return undefined;
      const receipt = ++state.receipts;
      state.ready.delete(job);
      state.taken.set(receipt, { job, timer: after(ms, 'release', receipt) });
      return { ...job, receipt };
    },
    done({ state, cancel }, receipt: number) {
      const taken = state.taken.get(receipt);
      if (taken === undefined) throw new Error(`receipt ${receipt} has expired`);
      cancel(taken.timer);
      state.taken.delete(receipt);
    },
    release({ state, cancel, emit }, receipt: number) {
      const taken = state.taken.get(receipt);
      if (taken === undefined) return;
      cancel(taken.timer);
      state.taken.delete(receipt);
      state.ready.add(taken.job);
      emit('ready', taken.job.id);
    },
  },
  queries: { size: ({ state }) => ({ ready: state.ready.size, taken: state.taken.size }) },
});

export const plugin = queue;
