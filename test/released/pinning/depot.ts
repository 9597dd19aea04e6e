/** The engine whose pin holds a changed schema, an encrypted cursor and a handled job. Releases from 0.1.11 on store it. */
import assert from 'node:assert/strict';
import type { Member } from '@coterie/member';
import type * as Define from '@coterie/sdk/define';
import { until } from '@coterie/test-support';

const PATIENCE = 120_000;
const DEPOT = { name: 'depot' };

interface Part {
  readonly count: number;
  readonly bin?: string;
}

/** @param isChanged whether the schema has a new default, and a new rule that the row "c" violates */
export function defineDepot({ defineEngine, table }: typeof Define, isChanged: boolean) {
  const properties = isChanged
    ? { count: { type: 'integer', minimum: 0 }, bin: { type: 'string', default: 'A' } }
    : { count: { type: 'integer' } };
  return defineEngine({
    ...DEPOT,
    durable: true,
    // A busy machine must not fail a command.
    handlerTimeout: Infinity,
    tables: { parts: table<Part>({ type: 'object', properties }), losses: table<number>() },
    actions: { ship: (): Promise<void> => Promise.reject(new Error('the truck is gone')) },
    actionOptions: { ship: { onGiveUp: 'lose' } },
    maxAttempts: { ship: 1 },
    internal: { lose: ({ losses }) => void losses.set('all', (losses.get('all') ?? 0) + 1) },
    commands: {
      fill({ parts, after }): void {
        for (const [key, count] of Object.entries({ a: 1, b: 2, c: -3 })) parts.set(key, { count });
        after(0, 'ship');
      },
    },
    queries: {
      parts: ({ parts }, limit: number, after?: string) => parts.page({ after, limit }),
      losses: ({ losses }) => losses.get('all'),
    },
  });
}

/** Writes the rows under the first schema, and lets a job fail for good. */
export async function fillDepot(define: typeof Define, member: Member): Promise<void> {
  await using depot = define.use(defineDepot(define, false), member);
  await depot.fill();
  const isHandled = async (): Promise<boolean> => (await depot.losses()) === 1;
  await until(isHandled, () => 'a job that is given up', PATIENCE);
}

/** Accepts the row that does not fit the changed schema. Returns the cursor that follows the first row. */
export async function changeDepot(define: typeof Define, member: Member): Promise<string> {
  await using admin = await define.EngineAdmin.connect(DEPOT, member);
  const accept = (): Promise<boolean> => admin.accept('parts');
  await until(accept, () => 'a rollout that has stopped', PATIENCE);
  await member.ready;
  await using depot = define.use(defineDepot(define, true), member);
  return (await depot.parts(1)).next!;
}

export async function checkDepot(define: typeof Define, member: Member, cursor: string): Promise<void> {
  await using depot = define.use(defineDepot(define, true), member, { timeout: PATIENCE });
  // The cursor needs the stored secret, and reading "c" needs the stored acceptance.
  assert.deepEqual((await depot.parts(10, cursor)).items, [
    ['b', { count: 2, bin: 'A' }],
    ['c', { count: -3, bin: 'A' }],
  ]);
  await member.ready;
  await using admin = await define.EngineAdmin.connect(DEPOT, member);
  const { items: unfit } = await admin.unfit('parts');
  assert.deepEqual(
    unfit.map(({ key }) => key),
    ['c'],
  );
  await using inspector = await define.EngineInspector.connect(DEPOT, member);
  assert.equal((await inspector.overview()).failingActions, 1);
  assert.equal(await depot.losses(), 1);
}
