/* An engine that has had a `state`, and the disks that it has left behind. */
import { crc32 } from 'node:zlib';
import { definePlugin, replicateEntries, ServiceEngine, type Plugin } from '@coterie/sdk';
import { defineEngine, table, type EngineDefinition } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';
import { drain, flatten } from '../dist/ring/state/snapshot.js';
import { Entry, EntryKind, textEntry } from '../dist/storage/entry.js';
import { Step, sessionEnded, success } from '../dist/wire/index.js';

export type Sums = Map<string, number>;

export const v1 = defineEngine({
  name: 'tally',
  durable: true,
  state: (): Sums => new Map(),
  commands: { add: ({ state }, key: string) => void state.set(key, (state.get(key) ?? 0) + 1) },
});

export const tallyOf = (more: object) =>
  defineEngine({
    name: 'tally',
    tables: { sums: table<number>({ type: 'number' }) },
    commands: { add: ({ sums }, key: string) => sums.set(key, (sums.get(key) ?? 0) + 1).get(key) },
    ...more,
  });
export const upgradeOf = (migrate: (state: Sums) => unknown, from: EngineDefinition = v1) =>
  tallyOf({ upgrade: { from, migrate } });
export const tally = upgradeOf((state) => ({ sums: state }));

/** The snapshot has a timer that adds to "due", and one for an hour later. The journal has a step that runs the first. */
function entriesOf(state: object, now: number): Buffer[] {
  const timers = [
    [1, now, 'j["add","due"]'],
    [2, now + 3_600_000, 'j["add","later"]'],
  ];
  const head = { format: 1, version: 1, stuck: 0, now, dice: [1, 2, 3, 4], settings: {} };
  const callers = { records: [], gone: [] };
  const snapshot = `${JSON.stringify({ ...head, callers, agenda: { next: 3, timers } })}\n${drain(flatten(state))}`;
  const header = sessionEnded({ node: 1, life: 0, client: 0 });
  const step: Step = { ...header, now, version: 1, kind: 'tick', isBarrier: false };
  const journal = Buffer.alloc(9 + Step.size(step), EntryKind.steps);
  journal.writeUInt32LE(Step.size(step), 1);
  journal.writeUInt32LE((crc32(success()) | 0x8000_0000) >>> 0, 5);
  Step.encode(step, new DataView(journal.buffer, journal.byteOffset), 9);
  return [textEntry(EntryKind.snapshot, snapshot), journal];
}

/** Stores the entries as an engine with a `state` did. */
function storing(entries: readonly Buffer[]): Plugin {
  @ServiceEngine({ name: 'tally', service: v1.service })
  class Stored {
    readonly sync = replicateEntries<Entry>(
      Entry,
      {
        entries: () => entries,
        keyed: () => entries.map((entry, at) => ['0'.repeat(at), entry]),
        clear: () => undefined,
        add: () => undefined,
      },
      { durable: true },
    );
  }
  return definePlugin({ engines: [Stored] });
}

/** Returns three stopped nodes whose disks have this state, and a function that starts them with some code. */
export async function stoppedWith(state: Sums) {
  let code: Plugin;
  const c = cluster({ nodes: 3, plugins: () => [{ name: 'tally', plugin: code, wire: tally.wire }] });
  const startWith = (plugin: Plugin): void => {
    for (const { id } of c.nodes) c.crash(id);
    code = plugin;
    c.start();
  };
  startWith(storing(entriesOf(state, Math.floor(c.wall))));
  await c.settled();
  await c.run(1000);
  return { c, startWith };
}
