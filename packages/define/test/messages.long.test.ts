import assert from 'node:assert/strict';
import { ClusterMap, value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

function spin(): void {
  for (;;);
}

describe('The error of a limit', () => {
  const limited = defineEngine({
    name: 'limited',
    handlerTimeout: 50,
    tables: { texts: table<string>() },
    commands: {
      spin,
      fill: ({ texts }) => void texts.set('a', 'x'.repeat(600_000)).set('b', 'x'.repeat(600_000)),
    },
    queries: { search: spin },
  });

  it('names the command or the query once', async () => {
    const client = (await started([limited], { nodes: 1 })).use(limited);
    const stopped = (name: string) => ({
      code: 'COTERIE_E_CALL_TIME_LIMIT',
      message: `${name}: it was stopped after 50 ms (handlerTimeout)`,
    });
    await assert.rejects(client.spin(), stopped('spin'));
    await assert.rejects(client.search(), stopped('search'));
    await assert.rejects(client.fill(), { code: 'COTERIE_E_CALL_TOO_LARGE', message: /^fill: its changes/ });
  });
});

describe('A command that uses the cluster map', () => {
  const inject = { map: ClusterMap };
  const commands = {
    read: ({ map }: { map: ClusterMap }) => map.get('cluster.mode')?.value,
    write: ({ map }: { map: ClusterMap }) => void map.set('cluster.mode', value.string('on')),
    inspect: ({ map }: { map: ClusterMap }) => 'set' in map,
  };
  const queries = { writeInQuery: commands.write };
  const engine = defineEngine({ name: 'modes', inject, tables: {}, commands, queries });

  it('may read it, and fails without a change if it writes to it', async () => {
    const c = await started([engine], { nodes: 2 });
    const client = c.use(engine);
    assert.deepEqual([await client.read(), await client.inspect()], [undefined, true]);
    const refusal = { code: 'COTERIE_E_CALL_FAILED', message: /cannot call map\.set, .* to an action/ };
    await assert.rejects(client.write(), refusal);
    await assert.rejects(client.writeInQuery(), refusal);
    await c.run(1000);
    assert.equal(await client.read(), undefined);
  });
});
