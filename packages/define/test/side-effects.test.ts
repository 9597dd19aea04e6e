import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ClusterMap, Locks, ProcessGroups, value } from '@coterie/contract';
import { defineEngine, table } from '@coterie/sdk/define';
import { locksPlugin, type SimulatedCluster } from '@coterie/testkit';
import { Hello } from '../dist/wire/index.js';
import { agreed, started } from './defined-engines.js';

interface Services {
  readonly map: ClusterMap;
  readonly groups: ProcessGroups;
  readonly locks: Locks;
}

const KEY = 'cluster.mode';
const ON = value.string('on');
const inject = { map: ClusterMap, groups: ProcessGroups, locks: Locks };
const EFFECTS: Record<string, (services: Services) => Promise<unknown>> = {
  'map.set': ({ map }) => map.set(KEY, ON),
  'map.delete': ({ map }) => map.delete(KEY),
  'map.exchange': ({ map }) => map.exchange(KEY, undefined, ON),
  'groups.join': ({ groups }) => groups.join('team', {}),
  'locks.request': ({ locks }) => locks.request('job', () => undefined),
};
const cause = (services: Services, effect: string): void =>
  void perform(services, effect).catch(() => undefined);
const perform = (services: Services, effect: string): Promise<unknown> => EFFECTS[effect]!(services);
const mode = ({ map }: Services): unknown => map.get(KEY)?.value;

const withTables = defineEngine({
  name: 'switches',
  inject,
  tables: { rows: table() },
  actions: { perform },
  commands: { cause, later: ({ after }, effect: string) => after(0, 'perform', effect) },
  queries: { ask: cause, mode },
});

/** `isOlder` marks the code of a member whose release does not refuse side effects. */
const stateOf = (isOlder = false) =>
  defineEngine({
    name: 'panel',
    durable: true,
    inject,
    state: () => ({ steps: [] as string[] }),
    commands: {
      cause(context, effect: string) {
        context.state.steps.push('before');
        cause(context, effect);
        context.state.steps.push('after');
      },
    },
    queries: { ask: cause, mode },
    ...(isOlder && { gone: () => undefined }),
  });
const withState = stateOf();

const refusalOf = (effect: string): object => ({
  code: 'COTERIE_E_CALL_FAILED',
  message: new RegExp(`cannot call ${effect},`),
});

describe('A side effect', () => {
  afterEach(() => mock.reset());

  async function afterPowerLoss(c: SimulatedCluster): Promise<string[]> {
    await c.run(1000);
    for (const id of c.ids) c.crash(id);
    c.start();
    return (await agreed(c, withState)).steps;
  }

  it('is refused in each command and query, which may still read the cluster map', async () => {
    const c = await started([locksPlugin, withTables, withState], { nodes: 1 });
    for (const client of [c.use(withTables), c.use(withState)]) {
      for (const effect of Object.keys(EFFECTS)) {
        await assert.rejects(client.cause(effect), refusalOf(effect));
        await assert.rejects(client.ask(effect), refusalOf(effect));
      }
      assert.equal(await client.mode(), undefined);
    }
  });

  it('takes its course in an action', async () => {
    const c = await started([locksPlugin, withTables], { nodes: 1 });
    c.actions.fake(withTables, { perform });
    await c.use(withTables).later('map.set');
    await c.run(500);
    assert.equal(await c.use(withTables).mode(), 'on');
  });

  it('stays refused when the nodes load a state from their disks', async () => {
    const c = await started([locksPlugin, withState]);
    await assert.rejects(c.use(withState).cause('map.set'), refusalOf('map.set'));
    assert.deepEqual(await afterPowerLoss(c), ['before']);
    await assert.rejects(c.use(withState).cause('map.set'), refusalOf('map.set'));
  });

  it('takes its course in a state next to an older member, and when that journal is replayed', async () => {
    const decode = Hello.decode.bind(Hello);
    mock.method(Hello, 'decode', (...args: Parameters<typeof decode>) => {
      const hello = decode(...args);
      if (hello.ok && hello.value.code.gone) Reflect.deleteProperty(hello.value.code, 'refusesEffects');
      return hello;
    });
    const older = stateOf(true);
    let hasOlder = true;
    const c = await started((id) => [locksPlugin, id === 3 && hasOlder ? older : withState]);
    await c.use(withState).cause('map.set');
    hasOlder = false;
    assert.deepEqual(await afterPowerLoss(c), ['before', 'after']);
    await assert.rejects(c.use(withState).cause('map.set'), refusalOf('map.set'));
  });
});
