import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mock } from 'node:test';
import { CoterieError } from '@coterie/contract';
import { Connections, type Connection } from '@coterie/contract/client';
import { CurrentConnection } from '../dist/client/admin/current-connection.js';

const LOST = new CoterieError('COTERIE_E_CLIENT_LOST', 'lost');
const PATIENT = 60_000;

/** How a node reacts to a fence. With `late`, another fence passes first, and then this one fails. */
type Reaction = 'passes' | 'fails' | 'late' | 'silent' | 'closed' | Error;

/** A connection to a node that reacts to one fence after the other in these ways. */
function nodeThat(...reactions: Reaction[]) {
  const fences: number[] = [];
  const connection = {
    send: (_: number, __: unknown, { fence }: { fence: number }) => void fences.push(fence),
    async *events(_: number, __: unknown, { signal }: { signal: AbortSignal }) {
      const fence = fences.at(-1)!;
      const reaction = reactions[fences.length - 1] ?? assert.fail('one fence too many');
      if (reaction instanceof Error) throw reaction;
      if (reaction === 'closed') return;
      if (reaction === 'silent') {
        // The timer of AbortSignal.timeout does not keep the process running, as a socket would.
        const running = setInterval(() => undefined, 1000);
        await once(signal, 'abort').finally(() => clearInterval(running));
        signal.throwIfAborted();
      }
      if (reaction === 'late') yield { fence: fences[0]!, hasPassed: true };
      yield { fence, hasPassed: reaction === 'passes' };
    },
  };
  return Object.assign(connection as unknown as Connection, { fences });
}

describe("An administrator's read", () => {
  /** The connections that the client can open after its first one. */
  let further: Connection[];
  beforeEach(() => {
    further = [];
    mock.method(Connections.prototype, 'connect', async ({ service }: { service: number }) => {
      assert.equal(service, 1030);
      return further.shift() ?? assert.fail('one connection too many');
    });
  });
  afterEach(() => mock.restoreAll());

  const currentOf = (connection: Connection): CurrentConnection =>
    new CurrentConnection(connection, { name: 'app', service: 1030 }, {});

  it('waits until a fence of its own has passed', async () => {
    const node = nodeThat('fails', 'late', 'passes');
    assert.equal(await currentOf(node).wait(PATIENT), node);
    assert.equal(node.fences.length, 3);
  });

  it('fails with a timeout if the node does not answer, and not for another reason', async () => {
    const timeout = { code: 'COTERIE_E_CALL_TIMEOUT', message: /within 0.005 s/ };
    await assert.rejects(currentOf(nodeThat('silent')).wait(5), timeout);
    await assert.rejects(currentOf(nodeThat('closed')).wait(PATIENT), { code: 'COTERIE_E_CLIENT_CLOSED' });
    await assert.rejects(currentOf(nodeThat(new RangeError())).wait(PATIENT), RangeError);
  });

  it('passes a fence on a new connection each time that the node has closed the last one', async () => {
    const [second, third] = [nodeThat('passes', 'passes', LOST), nodeThat('passes')];
    further = [second, third];
    const current = currentOf(nodeThat(LOST, LOST));
    for (const connection of await Promise.all([current.wait(PATIENT), current.wait(PATIENT)]))
      assert.equal(connection, second);
    assert.equal(await current.wait(PATIENT), third);
    assert.equal(third.fences.length, 1);
  });
});
