/* An engine whose pages end users may read. */
import { createHash } from 'node:crypto';
import { defineEngine, table, type EngineTableOptions } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { encodeKey } from '../dist/storage/keys.js';
import { deployed } from './defined-engines.js';

// oxlint-disable-next-line typescript/no-explicit-any
export type Any = any;
export const INVALID = { code: 'COTERIE_E_CALL_INVALID', message: /not from this listing/ };
export const EXPIRED = { code: 'COTERIE_E_CALL_INVALID', message: /the cursor has expired/ };
export const KEYS = ['ada@example.org', 'bo@example.org', 'cy@example.org'] as const;

export function peopleOf(options: EngineTableOptions<Any> = { indexes: ['born', 'nick'] }) {
  return defineEngine({
    name: 'people',
    durable: true,
    tables: { people: table<Any>(options) },
    expose: { calls: ['page', 'pageInCommand'] },
    schemas: { page: true, pageInCommand: true },
    commands: {
      put: ({ people }, key: string, row: Any) => people.set(key, row),
      pageInCommand: ({ people }, after: string) => people.page({ after }).items.length,
      refill({ people }, rows: number) {
        people.clear();
        for (let at = 0; at < rows; at++) people.set(`row ${at}`, {});
        return people.page({ limit: 1 }).next!;
      },
    },
    queries: {
      page({ people }, after?: string | null, by?: string | null, reverse?: boolean) {
        const { items, next } = (by ? people.by(by) : people).page({ after, limit: 1, reverse });
        return { key: items[0]?.[0], next: next! };
      },
    },
  });
}
export const people = peopleOf();

/** Makes a plain cursor for the table, as anybody can. */
export function plainCursorOf(key: string): string {
  const checksum = createHash('sha256')
    .update(`people false ${encodeKey(key)}`)
    .digest()
    .subarray(0, 4);
  return Buffer.concat([checksum, Buffer.from(encodeKey(key))]).toString('base64url');
}

export const textOf = (cursor: string): string => Buffer.from(cursor, 'base64url').toString('latin1');
export const asUser = (c: SimulatedCluster, node = 1) =>
  c.use(people, node).withOptions({ auth: { id: 'eve' } });

export async function filled(options: Parameters<typeof deployed>[1] = {}) {
  const deployment = await deployed(people, options);
  for (const [at, key] of KEYS.entries())
    await deployment.c.use(people).put(key, { born: `198${at}-02-03`, nick: `nick ${at}` });
  return deployment;
}
