import assert from 'node:assert/strict';
import { defineEngine, event, table, type EngineDefinition } from '@coterie/sdk/define';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';

/** Notes everything that happens to it, so that a call that runs twice, or out of its order, shows. */
export function ledgerOf(durable: boolean) {
  return defineEngine({
    name: 'ledger',
    durable,
    tables: { entries: table<string, number>(), present: table<true>() },
    events: { added: event<string>(), left: event() },
    internal: { fire: ({ entries }, entry: string) => void entries.set(entries.size, entry) },
    commands: {
      add({ entries, emit }, entry: string) {
        emit('added', entry);
        return entries.set(entries.size, entry).size;
      },
      later: ({ after }, milliseconds: number, entry: string) => after(milliseconds, 'fire', entry),
      never: ({ cancel }, timer: number) => cancel(timer),
      fail({ entries }, entry: string) {
        entries.set(entries.size, entry);
        throw Object.assign(new Error(`no ${entry}`), { code: 'E_NO' });
      },
      enter: ({ present, caller }) => void present.set(caller, true),
      time: ({ now }) => now,
      echo: (_, value: unknown) => value,
    },
    queries: {
      entries: ({ entries }) => [...entries.values()],
      present: ({ present }) => present.size,
    },
    gone({ present, caller, emit }) {
      if (present.delete(caller)) emit('left');
    },
  });
}

export const ledger = ledgerOf(false);

export async function started(
  plugins: NonNullable<ClusterOptions['plugins']>,
  options: Partial<ClusterOptions> = {},
): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins, ...options });
  c.start();
  await c.settled();
  return c;
}

/** The state that all nodes have, once they are at rest. */
export async function agreed<S>(c: SimulatedCluster, { engine }: EngineDefinition<S>): Promise<S> {
  await c.settled();
  await c.run(1000);
  const [first, ...others] = c.nodes.map((node) => node.engine(engine).state);
  for (const other of others) assert.deepEqual(other, first);
  return first!;
}

/** The entries of a ledger that all nodes have, once they are at rest. */
export async function agreedEntries(c: SimulatedCluster, engine = ledger): Promise<string[]> {
  return [...(await agreed(c, engine)).entries.values()];
}

export async function restart(c: SimulatedCluster, id: number): Promise<void> {
  c.leave(id);
  assert.ok(await c.runUntil(() => c.alive(id) === undefined));
  c.start(id);
  await c.settled();
  await c.run(500);
}

/** Three nodes with the code `first`. `install` restarts nodes with other code, one after the other. */
export async function deployed(first: EngineDefinition, options: Partial<ClusterOptions> = {}) {
  const code = new Map<number, EngineDefinition>();
  const c = await started((id) => [code.get(id) ?? first], options);
  const install = async (definition: EngineDefinition, ids = c.ids): Promise<void> => {
    for (const id of ids) await (code.set(id, definition), restart(c, id));
  };
  return { c, code, install };
}

/** A Standard Schema that returns what `parse` does. */
export function schemaOf(parse: (value: never) => unknown): object {
  return {
    '~standard': { version: 1, vendor: 'test', validate: (value: never) => ({ value: parse(value) }) },
  };
}

export function logged(c: SimulatedCluster, pattern: RegExp): number[] {
  return c.nodes.filter(({ log }) => log.some((line) => pattern.test(line))).map(({ id }) => id);
}
