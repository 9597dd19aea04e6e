/* Guards that depend on what the engine passes to them, each through a call of a client. */
import assert from 'node:assert/strict';
import { CsError, definePlugin, provide, token } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { z } from 'zod';
import { started } from './defined-engines.js';

interface Device {
  team: string;
  mac: string;
  room?: string | null;
}
type Fields = { fields: (keyof Device)[] };

const devices = defineEngine({
  name: 'devices',
  tables: {
    all: table<Device>().key('team', 'mac').index('team', 'room', { nulls: 'first' }),
  },
  commands: {
    set: ({ all }, key: [string, string], device: Device) => void all.set(key, device),
  },
  queries: {
    room: ({ all }, mac: string) => all.get(['lab', mac])?.room,
    passedOn: ({ all }, range: Fields) => [...all.values(range)],
    copied: ({ all }, { fields }: Fields) => [...all.values({ fields: [...fields] })],
    withoutRoom: ({ all }) => [...all.by('team', 'room').all(['lab', null])].map(([, { mac }]) => mac),
    prefixed: ({ all }, room: string | null) =>
      all.by('team', 'room').count({ prefix: ['lab', room as string] }),
  },
});

describe('An engine with tables', () => {
  let c: SimulatedCluster;
  const on = (node: number) => c.use(devices, node, { timeout: 2000 });
  const set = (node: number, mac: string, room: string | null): Promise<void> =>
    on(node).set(['lab', mac], { team: 'lab', mac, room });

  beforeEach(async () => {
    c = await started([devices]);
    await Promise.all([set(1, 'a', 'cellar'), set(1, 'b', null)]);
  });

  it('stores a row only under the key that its fields form', async () => {
    await assert.rejects(on(1).set(['lab', 'c'], { team: 'lab', mac: 'd', room: 'attic' }), /key/);
    assert.equal(await on(1).room('c'), undefined);
    await set(1, 'c', 'attic');
    assert.equal(await on(1).room('c'), 'attic');
  });

  it('lets a caller choose the fields of a range only if the query copies them', async () => {
    await assert.rejects(on(1).passedOn({ fields: ['mac'] }), /comes from the arguments of the query/);
    assert.deepEqual(await on(1).copied({ fields: ['mac'] }), [{ mac: 'a' }, { mac: 'b' }]);
  });

  it('selects the nulls of an index by a lookup, and refuses a null in a prefix', async () => {
    assert.deepEqual([await on(1).withoutRoom(), await on(1).prefixed('cellar')], [['b'], 1]);
    await assert.rejects(on(1).prefixed(null), /not null/);
  });

  it('refuses writes and the queries of a failed write while most disks are full, and answers other queries', async () => {
    const writer = on(3);
    await writer.set(['lab', 'b'], { team: 'lab', mac: 'b', room: 'hall' });
    for (const node of [1, 2]) c.disk(node).full = true;
    await assert.rejects(writer.set(['lab', 'a'], { team: 'lab', mac: 'a', room: 'attic' }), {
      mayHaveTakenEffect: true,
    });
    await assert.rejects(set(3, 'c', null), { csError: CsError.NO_SPACE, mayHaveTakenEffect: false });
    for (const linearizable of [false, true]) {
      const reader = on(2).withOptions({ linearizable });
      assert.equal(await reader.room('b'), 'hall');
      await assert.rejects(reader.room('a'), /cannot write to their disks/);
    }
  });
});

describe('The error of a refinement that throws', () => {
  it('reaches a program, and is hidden from an end user', async () => {
    const refinement = (): boolean => {
      throw new Error('a private detail');
    };
    const engine = defineEngine({
      name: 'echo',
      tables: {},
      schemas: { echo: [z.string().refine(refinement)] },
      expose: { calls: ['echo'] },
      commands: { echo: (_, text: string) => text },
    });
    const client = (await started([engine], { nodes: 1 })).use(engine);
    await assert.rejects(client.echo('a'), /a private detail/);
    await assert.rejects(client.withOptions({ auth: { id: 'ann' } }).echo('a'), ({ message }: Error) => {
      assert.match(message, /argument 1/);
      assert.doesNotMatch(message, /private detail/);
      return true;
    });
  });
});

describe('The result of an exposed call', () => {
  it('lacks the entries whose keys fit no pattern for an end user, and is whole for a program', async () => {
    const whole = { 'tag-colour': 'red', passwordHash: 'x' };
    const engine = defineEngine({
      name: 'tags',
      tables: {},
      schemas: { inCommand: [], inQuery: [] },
      returns: Object.fromEntries(
        ['inCommand', 'inQuery'].map((name) => [
          name,
          { type: 'object', patternProperties: { '^tag-': {} } },
        ]),
      ),
      expose: { calls: ['inCommand', 'inQuery'] },
      commands: { inCommand: () => whole },
      queries: { inQuery: () => whole },
    });
    const program = (await started([engine], { nodes: 1 })).use(engine);
    const user = program.withOptions({ auth: { id: 'ann' } });
    for (const call of ['inCommand', 'inQuery'] as const)
      assert.deepEqual([await user[call](), await program[call]()], [{ 'tag-colour': 'red' }, whole]);
  });
});

describe('A service in the node of an action', () => {
  class Letter {
    readonly to = 'ada';
  }
  interface Post {
    send(letter: { to: string }): string;
    each(callback: (letter: { to: string; sentAt?: number }) => unknown): number;
  }
  const Mailer = token<Post>('Mailer');
  const mailer = provide(Mailer, {
    useValue: { send: ({ to }) => to, each: (callback) => [{ to: 'ada' }].filter(callback).length },
  });

  /** Returns the result of the work, or the code of its error. */
  async function inAction(work: (service: Post) => unknown): Promise<unknown> {
    let outcome: unknown;
    const engine = defineEngine({
      name: 'mail',
      tables: {},
      inject: { mailer: Mailer },
      commands: { start: ({ after }) => after(0, 'work') },
      actions: { work: () => undefined },
    });
    const c = await started([{ name: 'mailer', plugin: definePlugin({ provides: [mailer] }) }, engine], {
      nodes: 1,
    });
    c.actions.fake(engine, {
      async work(context) {
        try {
          outcome = await work(context.mailer as unknown as Post);
        } catch (error) {
          outcome = (error as { code?: string }).code;
        }
      },
    });
    await c.use(engine).start();
    await c.runUntil(() => outcome !== undefined);
    return outcome;
  }

  it('receives plain data, and no instance of a class', async () => {
    assert.equal(await inAction((service) => service.send({ to: 'ada' })), 'ada');
    assert.equal(await inAction((service) => service.send(new Letter())), 'COTERIE_E_SERVICE_VALUE');
  });

  it('receives a listener, and no predicate, even if that returns undefined for each row', async () => {
    const seen: string[] = [];
    const outcome = await inAction((service) => service.each(({ to }) => void seen.push(to)));
    assert.deepEqual([typeof outcome, seen], ['number', ['ada']]);
    assert.equal(
      await inAction((service) => service.each((letter) => letter.sentAt && letter.sentAt < 5)),
      'COTERIE_E_SERVICE_VALUE',
    );
  });
});
