/** The engine of the soak. The nodes get a copy of the compiled file, so it imports nothing but the SDK. */
import { defineEngine, event, table } from '@coterie/sdk/define';

export const ACCOUNTS = 100;
/** Every note is deleted after this time, which bounds the live data. */
export const NOTE_LIFETIME_MS = 10_000;
/** What the engine counts of the work that no client waits for. */
export const BACKGROUND = ['timer', 'cron', 'action', 'retried action', 'gone'] as const;

type Background = (typeof BACKGROUND)[number];
interface Counters {
  get(key: string): number | undefined;
  set(key: string, value: number): unknown;
}

function add(counters: Counters, key: string, amount = 1): number {
  const value = (counters.get(key) ?? 0) + amount;
  counters.set(key, value);
  return value;
}

const count = (counters: Counters, work: Background): void => void add(counters, work);
const sum = (values: Iterable<number>): number => [...values].reduce((total, value) => total + value, 0);

export const plugin = defineEngine({
  name: 'app',
  durable: true,
  tables: {
    accounts: table<number>(),
    writers: table<number>(),
    notes: table<{ owner: string; text: string; timer: number }>().index('owner'),
    jobs: table<true>(),
    visitors: table<true>(),
    background: table<number>(),
  },
  events: { transferred: event<string>() },
  internal: {
    expire({ notes, background }, id: string) {
      if (notes.delete(id)) count(background, 'timer');
    },
    tick: ({ background }) => count(background, 'cron'),
    finish({ jobs, background }, id: string, attempt: number) {
      if (jobs.delete(id)) count(background, attempt > 1 ? 'retried action' : 'action');
    },
  },
  actions: {
    async work({ attempt, call }, id: string, failures: number) {
      if (attempt <= failures) throw new Error('this attempt fails on purpose');
      await call('finish', id, attempt);
    },
  },
  cron: { tick: '*/2 * * * * *' },
  gone({ visitors, background, caller }) {
    if (visitors.delete(caller)) count(background, 'gone');
  },
  commands: {
    /** Returns how many transfers this writer has made. */
    transfer({ accounts, writers, emit }, writer: string, from: number, to: number, amount: number) {
      add(accounts, `${from}`, -amount);
      add(accounts, `${to}`, amount);
      emit('transferred', writer);
      return add(writers, writer);
    },
    post({ notes, after }, id: string, owner: string, text: string) {
      notes.set(id, { owner, text, timer: after(NOTE_LIFETIME_MS, 'expire', id) });
    },
    edit({ notes }, id: string, owner: string, text: string) {
      const note = notes.get(id);
      if (note !== undefined) Object.assign(note, { owner, text });
    },
    remove({ notes, cancel }, id: string) {
      const note = notes.get(id);
      if (note !== undefined) cancel(note.timer);
      notes.delete(id);
    },
    schedule({ jobs, after }, id: string, failures: number) {
      jobs.set(id, true);
      after(0, 'work', id, failures);
    },
    visit: ({ visitors, caller }) => void visitors.set(caller, true),
  },
  queries: {
    balance: ({ accounts }) => sum(accounts.values()),
    transfers: ({ writers }, writer: string) => writers.get(writer) ?? 0,
    /** The second argument makes each watch a new one, because equal watches share their runs. */
    traffic: ({ writers }, _id: string) => sum(writers.values()),
    note: ({ notes }, id: string, owner: string) => ({
      exists: notes.has(id),
      indexed: [...notes.by('owner').all(owner)].some(([key]) => key === id),
    }),
    pending: ({ notes, jobs, visitors }) => ({
      notes: notes.size,
      indexEntries: notes.by('owner').count(),
      jobs: jobs.size,
      visitors: visitors.size,
    }),
    background: ({ background }) => [...background],
  },
});
