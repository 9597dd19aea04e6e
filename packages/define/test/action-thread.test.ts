import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { Logger, extensionPoint, token } from '@coterie/contract';
import { codeOrigin } from '@coterie/contract/host';
import { PoolBench, restoreChildren, type Context } from './fake-children.js';

const MAILER = token('Mailer');

class Service {
  send(): void {}
}

describe("an attempt in the node's thread", () => {
  afterEach(restoreChildren);

  /** Starts an attempt that runs until the test calls `finish`. */
  async function started(options: object = {}) {
    const b = new PoolBench({ hasCode: false, ...options });
    let context!: Context;
    let finish!: () => void;
    let escape!: (error: unknown) => void;
    b.work = (given) => {
      context = given;
      escape = codeOrigin.getStore()!.claimant!;
      return new Promise<void>((resolve) => (finish = resolve));
    };
    const attempt = codeOrigin.run({}, () => b.submit('a'));
    await turn();
    return { b, attempt, context, escape, finish: () => (finish(), turn().then(() => b.run(1))) };
  }

  it('completes when its function has returned, and does not time out afterwards', async () => {
    const { b, finish, escape } = await started();
    assert.equal(b.ended.length, 0);
    await finish();
    b.run(5000);
    assert.deepEqual([b.ended, b.timedOut], [[['a', { kind: 'completed', hasSignal: false }]], []]);
    escape(new Error('late'));
    assert.match(b.log.lines[0]!.message, /^the action work has failed after the end of its attempt: .*late/);
  });

  it('receives its signal, and then releases what it has acquired', async () => {
    let ends = 0;
    const owner = { child: () => ({ get: () => 1, end: () => ends++ }) };
    const { b, attempt, context } = await started({
      ports: { Owner: owner },
      inject: { number: token('Number') },
    });
    assert.deepEqual([context.signal.aborted, ends], [false, 0]);
    b.pool.abort(attempt, 'enough', false);
    assert.deepEqual([context.signal.aborted, ends, b.ended], [true, 1, []]);
  });

  for (const [name, key, hasSignal] of [
    ['another service', MAILER, true],
    ['Logger', Logger, false],
  ] as const)
    it(`has ${hasSignal ? 'a' : 'no'} signal if it uses ${name} that a module has kept from an earlier attempt`, async () => {
      const inject = { service: key };
      const Parent = { child: () => ({ get: () => new Service(), end: () => undefined }) };
      const b = new PoolBench({ hasCode: false, ports: { Owner: Parent }, inject });
      let kept: Service | undefined;
      b.work = (context) => (kept ??= context['service'] as Service).send();
      for (const id of 'ab') {
        b.submit(id);
        await turn();
        b.run(1);
      }
      assert.deepEqual(
        b.ended,
        ['a', 'b'].map((id) => [id, { kind: 'completed', hasSignal }]),
      );
    });

  it('is replaced by the fake of a test', async () => {
    const fakes: string[] = [];
    const ActionFakes = (engine: string, action: string) => () => fakes.push(`${engine}.${action}`);
    const { b } = await started({ ports: { ActionFakes } });
    assert.deepEqual([fakes, b.ranInThread], [['queue.work'], []]);
  });

  it('receives the real services outside of a test', async () => {
    const service = new Service();
    const objects = (): object => ({ mailer: service, hooks: [service] });
    const { context } = await started({
      inject: { mailer: MAILER, hooks: extensionPoint('Hooks') },
      objects,
    });
    assert.equal(context['mailer'], service);
    assert.equal((context['hooks'] as Service[])[0], service);
  });
});
