import assert from 'node:assert/strict';
import { CsError, definePlugin, empty, provide, token } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { CallContexts, RequestId } from '../dist/wire/index.js';
import { ledger, started } from './defined-engines.js';

describe('The operator in the context', () => {
  it('is the one of each command, also within one batch, and a timer has none', async () => {
    const audited = defineEngine({
      name: 'audited',
      tables: { log: table<string>() },
      internal: { later: ({ log, operator }) => void log.set('timer', operator ?? 'nobody') },
      commands: { who: ({ operator, after }) => (after(0, 'later'), operator) },
      queries: { ofTimer: ({ log }) => log.get('timer') },
    });
    const c = await started([audited], { nodes: 1 });
    const client = c.use(audited);
    const operators = ['ada', undefined, 'bob'];
    // The first round precedes the node's answer that it has no hooks, and the second follows it.
    for (let round = 0; round < 2; round++)
      assert.deepEqual(
        await Promise.all(operators.map((operator) => client.withOptions({ operator }).who())),
        operators,
      );
    await c.run(100);
    assert.equal(await client.ofTimer(), 'nobody');
  });

  it('makes a node without hooks ask for all contexts only from a client of 0.1.11', async () => {
    const c = await started([ledger], { nodes: 1 });
    const answers: number[] = [];
    for (const announces of [true, false]) {
      const client = c.node(1).connect(ledger.service);
      client.onFrame = ({ error }) => answers.push(error);
      if (announces) client.request(RequestId.contexts, CallContexts, []);
      client.request(RequestId.hasHooks, empty, undefined);
      await c.run(100);
    }
    assert.deepEqual(answers, [CsError.NOT_SUPPORTED, CsError.OK]);
  });

  it('gives way to a table of that name', async () => {
    const phones = defineEngine({
      name: 'phones',
      tables: { operator: table<number>() },
      commands: { add: ({ operator }) => operator.set('a', 1).size },
    });
    const c = await started([phones], { nodes: 1 });
    assert.equal(await c.use(phones).withOptions({ operator: 'ada' }).add(), 1);
  });

  it('gives way to a service of that name', async () => {
    const Operator = token<{ search(name: string): string }>('test/Operator');
    const plugin = definePlugin({
      provides: [provide(Operator, { useValue: { search: (name: string) => name } })],
    });
    const phones = defineEngine({
      name: 'phones',
      tables: {},
      inject: { operator: Operator },
      commands: { find: ({ operator }): string => operator.search('Ann') },
    });
    const c = await started([phones, { name: 'directory', plugin }], { nodes: 1 });
    assert.equal(await c.use(phones).withOptions({ operator: 'ada' }).find(), 'Ann');
  });
});
