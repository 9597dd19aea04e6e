import { defineEngine, table } from '@coterie/sdk/define';

const IDLE_MS = 15 * 60_000;

export const limiter = defineEngine({
  name: 'limiter',
  durable: false,
  tables: { counts: table<number>() },
  internal: { forget: ({ counts }, key: string) => counts.delete(key) },
  commands: {
    add({ counts, after }, key: string, hits: number, ms: number) {
      const used = counts.get(key);
      if (used === undefined) after(ms, 'forget', key);
      counts.set(key, (used ?? 0) + hits);
      return (used ?? 0) + hits;
    },
    reset: ({ counts }, key: string) => void counts.delete(key),
  },
});

export const sessions = defineEngine({
  name: 'sessions',
  durable: false,
  tables: { open: table<{ json: string; timer: number }>() },
  internal: { expire: ({ open }, id: string) => open.delete(id) },
  commands: {
    save({ open, after, cancel }, id: string, json: string) {
      const old = open.get(id);
      if (old !== undefined) cancel(old.timer);
      open.set(id, { json, timer: after(IDLE_MS, 'expire', id) });
    },
    touch({ open, after, cancel }, id: string) {
      const session = open.get(id);
      if (session === undefined) return;
      cancel(session.timer);
      session.timer = after(IDLE_MS, 'expire', id);
    },
    logout: ({ open }, id: string) => void open.delete(id),
  },
  queries: { read: ({ open }, id: string) => open.get(id)?.json },
});

export const cache = defineEngine({
  name: 'cache',
  durable: false,
  tables: { pages: table<string>() },
  commands: {
    set: ({ pages }, key: string, text: string) => void pages.set(key, text),
    delete: ({ pages }, key: string) => pages.delete(key),
    clear: ({ pages }) => pages.clear(),
  },
  queries: { get: ({ pages }, key: string) => pages.get(key) },
});
