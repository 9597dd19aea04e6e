import assert from 'node:assert/strict';
import { deserialize, serialize } from 'node:v8';
import { FrameParser, frameOf } from '../dist/workers/actions/frames.js';
import { RemoteObjects } from '../dist/workers/actions/remote-objects.js';

const copy = <T>(value: T): T => deserialize(serialize(value)) as T;

/** An object of the node as the child sees it, and the node's side. */
function seenByChild<T extends object>(object: T): [T, RemoteObjects] {
  const node: RemoteObjects = new RemoteObjects((message) =>
    setImmediate(() => child.receive(copy(message))),
  );
  const child = new RemoteObjects(
    (message) => setImmediate(() => node.receive(copy(message))),
    (operation) => copy(node.perform(copy(operation))),
  );
  return [child.unpack(copy(node.share(object))) as T, node];
}

describe('the frames between a node and its actions', () => {
  it('survive any cut of the stream', () => {
    const values = [{ kind: 'ping' }, new Map([[1n, 'x'.repeat(100)]]), undefined];
    const stream = Buffer.concat(values.map(frameOf));
    for (let size = 1; size <= stream.length; size++) {
      const parser = new FrameParser();
      const taken: unknown[] = [];
      for (let at = 0; at < stream.length; at += size)
        taken.push(...parser.take(stream.subarray(at, at + size)));
      assert.deepEqual(taken, values);
    }
  });

  it('are refused at once for an absurd length', () => {
    assert.throws(() => [...new FrameParser().take(Buffer.from('text of a stray write'))], /too large/);
  });
});

describe('an injected object in the process of an action', () => {
  class Account {
    #balance = 0;
    readonly counter = { value: 0 };

    add(amount: number): number {
      if (amount < 0) throw Object.assign(new RangeError('negative'), { code: 'E_NEGATIVE' });
      return (this.#balance += amount);
    }

    statement(): object {
      return { balance: this.#balance, days: [new Date(0)], bytes: Buffer.from('ab') };
    }

    async apply(change: (balance: number) => number): Promise<number> {
      return (this.#balance = await Promise.resolve(change(this.#balance)));
    }
  }

  it('keeps its state in the node, and its methods synchronous', () => {
    const real = new Account();
    const [account] = seenByChild(real);
    assert.deepEqual([account.add(2), real.add(3), account.add(4)], [2, 5, 9]);
    account.counter.value += 7;
    assert.equal(real.counter.value, 7);
    assert.deepEqual(account.statement(), real.statement());
    assert.throws(() => account.add(-1), { name: 'RangeError', message: 'negative', code: 'E_NEGATIVE' });
  });

  it('takes callbacks, and returns promises', async () => {
    const [account] = seenByChild(new Account());
    assert.equal(await account.apply((balance) => balance + 5), 5);
    await assert.rejects(
      account.apply(() => assert.fail('refused')),
      /refused/,
    );
  });

  it('does not wait for the callback of a process that has ended', async () => {
    let result: unknown;
    const [port, node] = seenByChild({ ask: (callback: () => unknown) => void (result = callback()) });
    port.ask(() => new Promise(() => undefined));
    node.close();
    await assert.rejects(result as Promise<unknown>, /has ended/);
  });
});
