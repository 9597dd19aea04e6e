import assert from 'node:assert/strict';
import { Logger } from '@coterie/sdk';
import { loggerOf } from '@coterie/sdk/host';
import { readCatalog } from '../dist/definition/catalog.js';
import { versionOf } from '../dist/definition/version.js';
import { Runtime } from '../dist/handlers/runtime.js';
import { RealTimeLimit } from '../dist/handlers/time-limit/time-limit.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { PagedStore } from '../dist/storage/paged-store.js';

/** Runs a command that receives the logger, and returns false if the time limit has ended it. */
function run(logger: Logger, command: (log: Logger) => void, limitMs = Infinity): boolean {
  const spec = { name: 'app', tables: {}, commands: {}, inject: { log: Logger } };
  const environment = { injected: () => ({ log: logger }), randomId: () => '', threw: () => undefined };
  const version = versionOf(spec as never, undefined);
  const runtime = new Runtime(version, environment, () => ({}), new RealTimeLimit(limitMs));
  const { log } = Reflect.get(runtime, 'context') as { log: Logger };
  const store = new PagedStore();
  const transaction = new Transaction(store, readCatalog(store), 0, 'caller');
  return runtime.limited(() => runtime.transact(transaction, 'job', 1, () => command(log)));
}

describe('A line that a command logs', () => {
  const broken = loggerOf(() => assert.fail('cannot be written'));

  it('has the fields of that moment', () => {
    const logged: unknown[] = [];
    run(
      loggerOf((_level, _message, fields) => logged.push(fields)),
      (log) => {
        const list = [1];
        log.info('list', { list });
        list.push(2);
      },
    );
    assert.deepEqual(logged, [{ list: [1] }]);
  });

  it('is not copied until the stack overflows if its fields contain a cycle', () => {
    let reads = 0;
    const node: Record<string, unknown> = {
      get name() {
        return ++reads;
      },
    };
    node['parent'] = node;
    const logged: unknown[] = [];
    run(
      loggerOf((_level, _message, fields) => logged.push(fields!['node'])),
      (log) => log.info('node', { node }),
    );
    assert.ok(reads < 500, `${reads} reads`);
    assert.equal(logged[0], node);
  });

  it('fails the command if it cannot be written', () =>
    assert.throws(() => run(broken, (log) => log.info('line')), /cannot be written/));

  it('throws nothing at the engine if it cannot be written after the time limit has ended the command', () => {
    let hasLogged = false;
    const command = (log: Logger): void => {
      log.info('line');
      hasLogged = true;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    };
    // On a busy machine, the limit can end the command before it has logged.
    do assert.equal(run(broken, command, 50), false);
    while (!hasLogged);
  });
});
