import { defineEngine, table } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';

// Each node checks the invariants in every campaign.
export { random } from '../../service/scripts.js';

export const scripts = {
  /** A violation counts only if it suspends the engine. */
  async missedWrite(): Promise<readonly string[]> {
    const { violations, suspended } = await run();
    return suspended.length > 0 ? violations : [];
  },
};

export interface Result {
  /** The log lines about violated invariants. */
  readonly violations: readonly string[];
  /** The nodes that have suspended the engine, and those whose stores have the last write. */
  readonly suspended: readonly number[];
  readonly stored: readonly number[];
}

/** Its policy would let it go on after any other failure. */
const notes = defineEngine({
  name: 'notes',
  durable: true,
  onFailure: 'continue',
  tables: { notes: table<boolean>() },
  commands: { add: ({ notes }, key: string) => void notes.set(key, true) },
});

/** Node 3 misses a write in a partition, and comes back. */
export default async function run(): Promise<Result> {
  const c = cluster({ nodes: 3, plugins: [notes] });
  const client = c.use(notes, 1, { timeout: 5000 });
  c.start();
  await client.add('first').catch(() => undefined);
  c.partition([1, 2], [3]);
  await c.run(5000);
  await client.add('second').catch(() => undefined);
  await c.run(2000);
  c.heal();
  await c.run(5000);
  const hasWrite = (id: number): boolean =>
    [...c.disk(id).contents.stores.values()].some(({ records }) =>
      Buffer.concat([...records.values()]).includes('second'),
    );
  const isSuspended = ({ executive }: (typeof c.nodes)[number]): boolean =>
    String(executive.database.get('runtime.services.notes.held')?.value).includes(
      'COTERIE_E_STATE_INVARIANT',
    );
  return {
    violations: c.nodes.flatMap(({ log }) => log.filter((line) => line.includes(' threw: '))),
    suspended: c.nodes.filter(isSuspended).map(({ id }) => id),
    stored: c.ids.filter(hasWrite),
  };
}
