import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { defineEngine, table, type EngineTableOptions, type Migratable } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';

export type User = Record<string, unknown>;

export const toEmail = {
  up: ({ mail, ...rest }: User) => ({ ...rest, email: mail }),
  down: ({ email, ...rest }: User) => ({ ...rest, mail: email }),
};

/** A help desk whose users have their address in `field`. */
export function deskOf(field: string, options: EngineTableOptions<User> = {}, more: object = {}) {
  return defineEngine({
    name: 'desk',
    durable: true,
    tables: { users: table<User, number>({ unique: [field], ...options }) },
    commands: {
      put: ({ users }, key: number, address: unknown) => void users.set(key, { [field]: address }),
      remove: ({ users }, key: number) => users.delete(key),
      fill({ users }, from: number, count: number) {
        for (let key = from; key < from + count; key++)
          users.set(key, { [field]: `user-${key}@${'long.'.repeat(20)}` });
      },
      reset({ users }, ...addresses: string[]) {
        users.clear();
        addresses.forEach((address, key) => users.set(key, { [field]: address }));
        return [users.size, [...users.keys()], users.by(field).count()];
      },
      later: ({ after }, ms: number, name: string) => Reflect.apply(after, undefined, [ms, name]) as number,
    },
    queries: {
      size: ({ users }) => users.size,
      find: ({ users }, address: string) => Array.from(users.by(field).all(address), ([key]) => key),
      page: ({ users }, after: string | null) => users.by(field).page({ after, limit: 2 }),
    },
    ...more,
  });
}

export const addressOf = (key: number): string => `user-${key}@${'long.'.repeat(20)}`;

export async function migrated(c: SimulatedCluster, client: Migratable): Promise<void> {
  while ((await client.migrate()) !== 'done') await c.run(100);
}

/** Follows a live query. The result waits until that has this value. */
export function watching<T>(c: SimulatedCluster, results: AsyncIterable<T>): (value: T) => Promise<void> {
  let latest: T | undefined;
  void (async () => {
    for await (latest of results);
  })();
  return async (value) => {
    await c.runUntil(() => isDeepStrictEqual(latest, value), 10_000);
    assert.deepEqual(latest, value);
  };
}

/** What `coterie status` would say of the engines, once they have reported it. */
export async function problems(c: SimulatedCluster, node = 1): Promise<string> {
  await c.run(1500);
  const { database } = c.node(node).executive;
  const kinds = ['undeclared', 'stuck', 'duplicates', 'partly_durable', 'stranded', 'failing', 'full'];
  return kinds.flatMap((kind) => database.get(`runtime.problem.desk.${kind}`)?.value ?? []).join('\n');
}
