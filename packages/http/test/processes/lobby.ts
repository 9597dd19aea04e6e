import { randomUUID } from 'node:crypto';
import { defineEngine, table } from '@coterie/sdk/define';

/** Longer than the time for which a query thread stays with one batch. */
const SLOW_MS = 6;

/** An engine whose results tell the runs of a query apart. */
export const lobby = defineEngine({
  name: 'lobby',
  tables: { rows: table<string>() },
  expose: { calls: ['topic', 'greeting'] },
  commands: { put: ({ rows }, topic: string) => void rows.set('topic', topic) },
  queries: {
    topic({ rows }) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SLOW_MS);
      return { topic: rows.get('topic'), run: randomUUID(), since: new Date(0) };
    },
    greeting: ({ rows, auth }) => ({ topic: rows.get('topic'), user: auth!.id }),
  },
});
