import assert from 'node:assert/strict';
import { Database, token } from '@coterie/contract';
import { defineEngine, table } from '@coterie/sdk/define';
import { frameOf } from '../dist/workers/actions/frames.js';
import { OPERATIONS_FD } from '../dist/workers/actions/protocol.js';
import { type Outcome, RemoteObjects } from '../dist/workers/services/remote-objects.js';
import { started } from './defined-engines.js';
import { PoolBench, restoreChildren } from './fake-children.js';

const TIMEOUT_MS = 500;

const jobs = defineEngine({
  name: 'jobs',
  inject: { database: Database },
  tables: { rows: table<number>() },
  actions: { keep: (_context) => undefined, work: (_context) => undefined },
  actionOptions: { work: { timeout: TIMEOUT_MS } },
  maxAttempts: { work: 1 },
  commands: {
    begin: ({ after }, name: 'keep' | 'work') => after(0, name),
    put: ({ rows }) => void rows.set('done', 1),
  },
  queries: { size: ({ rows }) => rows.size },
});

describe('An attempt that overruns its timeout', () => {
  afterEach(restoreChildren);

  for (const [what, canCall] of [
    ['nothing', true],
    ['a live query', false],
    ['a service that a module has kept', false],
  ] as const)
    it(`can ${canCall ? 'still' : 'no longer'} store its result if it has used ${what}`, async () => {
      const c = await started([jobs], { nodes: 1 });
      let kept!: Database;
      let resume!: () => void;
      c.actions.fake(
        { name: jobs.name },
        {
          keep: (context) => void (kept = Reflect.get(context, 'database') as Database),
          async work({ use, call }) {
            if (what === 'a live query') use(jobs).size.watch();
            else if (what !== 'nothing') kept.get('app.mode');
            await new Promise<void>((resolve) => (resume = resolve));
            await call('put');
          },
        },
      );
      for (const name of ['keep', 'work'] as const) {
        await c.use(jobs).begin(name);
        await c.run(2 * TIMEOUT_MS);
      }
      resume();
      await c.run(TIMEOUT_MS);
      assert.equal(await c.use(jobs).size(), Number(canCall));
    });

  for (const isUsed of [false, true])
    it(`has ${isUsed ? 'a' : 'no'} signal in a child process if it has ${isUsed ? '' : 'not '}used a kept service`, () => {
      const owner = {
        child: (): object => owner,
        get: () => ({ send: () => undefined }),
        run: (_: string, work: () => unknown) => work(),
        end: () => undefined,
      };
      const b = new PoolBench({ ports: { Owner: owner }, inject: { mailer: token('Mailer') } });
      const child = b.running('first');
      const stream = child.stdio![OPERATIONS_FD]!;
      const objects = new RemoteObjects({
        send: assert.fail as () => never,
        strayError: assert.ifError,
        block(operation) {
          stream.emit('data', frameOf({ ...operation, attempt: 2 }));
          return stream.written.pop() as Outcome;
        },
      });
      const packed = child.received('start')[0]!.injected.get('mailer')!;
      const kept = objects.unpack([packed].flat()[0]!) as { send(): void };
      child.returns(1);
      const attempt = b.submit('second');
      if (isUsed) kept.send();
      b.pool.abort(attempt, 'it has timed out', true);
      child.returns(2);
      assert.deepEqual(
        [child.received('abort')[0]?.isTimeout, b.ended[1]],
        [!isUsed, ['second', { kind: 'completed', hasSignal: isUsed }]],
      );
    });
});
