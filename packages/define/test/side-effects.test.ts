import assert from 'node:assert/strict';
import { ClusterMap, Locks, ProcessGroups, value } from '@coterie/contract';
import { defineEngine, table } from '@coterie/sdk/define';
import { locksPlugin } from '@coterie/testkit';
import { started } from './defined-engines.js';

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

const switches = defineEngine({
  name: 'switches',
  inject,
  tables: { rows: table() },
  actions: { perform },
  commands: { cause, later: ({ after }, effect: string) => after(0, 'perform', effect) },
  queries: { ask: cause, mode },
});

const refusalOf = (effect: string): object => ({
  code: 'COTERIE_E_CALL_FAILED',
  message: new RegExp(`cannot call ${effect},`),
});

describe('A side effect', () => {
  it('is refused in each command and query, which may still read the cluster map', async () => {
    const client = (await started([locksPlugin, switches], { nodes: 1 })).use(switches);
    for (const effect of Object.keys(EFFECTS)) {
      await assert.rejects(client.cause(effect), refusalOf(effect));
      await assert.rejects(client.ask(effect), refusalOf(effect));
    }
    assert.equal(await client.mode(), undefined);
  });

  it('takes its course in an action', async () => {
    const c = await started([locksPlugin, switches], { nodes: 1 });
    c.actions.fake(switches, { perform });
    await c.use(switches).later('map.set');
    await c.run(500);
    assert.equal(await c.use(switches).mode(), 'on');
  });
});
