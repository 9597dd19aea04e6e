import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { CsError } from '@coterie/contract';
import { defineEngine, event, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import type { DefinedEngine } from '../dist/ring/engine.js';
import { Queries } from '../dist/ring/queries.js';
import { Attach, RequestId, sessionEnded, type Step } from '../dist/wire/index.js';
import { logged, started } from './defined-engines.js';
import { watching } from './desk.js';

const DISK_MS = 500;

const notes = defineEngine({
  name: 'notes',
  tables: { notes: table<string>() },
  settings: { title: 'first' },
  events: { changed: event<string>() },
  commands: {
    put({ notes, emit }, text: string) {
      notes.set('a', text);
      emit('changed', text);
    },
  },
  queries: { get: ({ notes }) => notes.get('a'), title: ({ settings }) => settings.title },
});

describe('A step that a node receives', () => {
  afterEach(() => mock.reset());

  /** Starts a write on slow disks, and returns a list of the parties that learn of it. */
  async function slowWrite(c: SimulatedCluster): Promise<string[]> {
    const told: string[] = [];
    const [writer, reader] = [c.use(notes, 1), c.use(notes, 1)];
    await writer.put('old');
    reader.on('changed', () => void told.push('listener'));
    void (async () => {
      for await (const text of reader.get.watch()) if (text === 'new') told.push('live query');
    })().catch(() => undefined);
    await c.run(100);
    for (const node of c.ids) c.disk(node).latency = DISK_MS;
    const note = (who: string) => (): void => void told.push(who);
    writer.put('new').then(note('caller'), () => undefined);
    await c.run(100);
    reader.get().then(note('query'), () => undefined);
    const program = c.node(1).connect(notes.service);
    program.onFrame = ({ error }) => error === CsError.OK && note('new program')();
    program.request(RequestId.attach, Attach, { callerId: 'late', mustBeKnown: false });
    await c.run(100);
    return told;
  }

  it('is shown to its caller, to queries, to listeners and to new programs only once it is safe', async () => {
    const c = await started([notes]);
    const told = await slowWrite(c);
    assert.deepEqual(told, []);
    await c.run(4 * DISK_MS);
    assert.deepEqual(told.sort(), ['caller', 'listener', 'live query', 'new program', 'query']);
  });

  it('is shown to nobody if its node loses quorum before it is safe', async () => {
    const c = await started([notes]);
    const told = await slowWrite(c);
    c.partition([1], [2, 3]);
    assert.ok(await c.runUntil(() => c.node(1).view?.members.length === 1));
    await c.run(4 * DISK_MS);
    assert.deepEqual(told, []);
  });

  it('reruns the live queries of new settings', async () => {
    const c = await started([notes]);
    const title = watching(c, c.use(notes, 2).title.watch());
    await title('first');
    c.reload({ notes: { title: 'second' } });
    await title('second');
  });

  it('counts as a barrier only on the node that has sent it for a linearizable query', async () => {
    const c = await started([notes]);
    const barriers = mock.method(Queries.prototype, 'barrierDelivered').mock;
    await c.use(notes, 1).put('a');
    assert.deepEqual([await c.use(notes, 2).get(), barriers.callCount()], ['a', 0]);
    assert.equal(await c.use(notes, 2).withOptions({ linearizable: true }).get(), 'a');
    await c.run(100);
    assert.equal(barriers.callCount(), 1);
  });

  it('has no effect if it names another sender, or comes from an earlier ring', async () => {
    const c = await started([notes], { nodes: 1 });
    await c.use(notes).put('a');
    const engine = c.node(1).engine(notes.engine) as DefinedEngine;
    const { ring } = c.node(1).view!;
    const shifts = (from: number, sequence: number): boolean => {
      const header = {
        ...sessionEnded({ node: 1, life: 0, client: 0 }),
        ...ring,
        sequence,
        now: Math.floor(c.wall),
      };
      engine.delivered({ ...header, kind: 'shift', byMs: 1000 } as Step, from);
      return logged(c, /has shifted its time/).length > 0;
    };
    assert.deepEqual(
      [shifts(2, ring.sequence), shifts(1, ring.sequence - 4), shifts(1, ring.sequence)],
      [false, false, true],
    );
  });
});
