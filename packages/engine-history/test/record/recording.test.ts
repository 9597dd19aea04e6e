import assert from 'node:assert/strict';
import { readHistory } from '@coterie/engine-history/internal';
import { History, ServiceEngine, definePlugin, inject, value, type KeptLines } from '@coterie/sdk';
import { cluster, pluginIn, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';

const history = await pluginIn(new URL('../..', import.meta.url));

@ServiceEngine({ name: 'reader', service: 2000 })
class Reader {
  constructor(@inject(History) readonly lines: KeptLines) {}
}
const reader = { name: 'reader', plugin: definePlugin({ engines: [Reader] }) };

async function started(...plugins: SimulatedPlugin[]): Promise<SimulatedCluster> {
  const world = cluster({ nodes: 2, plugins });
  world.start();
  await world.settled();
  return world;
}

describe('The plugin history', () => {
  it('lets a plugin that starts before it read the history, and not write it', async () => {
    const world = await started(reader, history);
    const { lines } = world.node(1).executive.engine(Reader)!;
    const { records } = readHistory((await lines.read({}, 65_536)).lines.join('\n'), 1);
    assert.equal(records.filter(({ kind }) => kind === 'start').length, 1);
    assert.ok(!('add' in lines));
  });

  it('records a forced ring as such, and not as a change of the interface', async () => {
    const world = await started(history);
    world.node(1).executive.database.set('runtime.force_gather', value.string('yes'));
    await world.run(1000);
    const { records } = readHistory(world.disk(1).history.join('\n'), 1);
    const reasons = records.flatMap((record) =>
      record.kind === 'asked' || record.kind === 'left' ? [`${record.kind} ${record.code}`] : [],
    );
    assert.deepEqual(reasons.slice(-2), ['asked forced', 'left forced']);
  });
});
