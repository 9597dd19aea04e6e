import { strict as assert } from 'node:assert';
import { CsError, type ClientRouter, type Codec, type GroupListener, type Owner } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { Fragment, MAX_MESSAGE } from '../dist/client-messages.js';
import { GroupsService } from '../dist/groups-service.js';
import { FakeClient, encode } from './fake-client.js';
import { SimulatedRing, type SimulatedNode } from './simulated-ring.js';

type Connection = Parameters<ClientRouter['accept']>[1];

/** Passes the responses and events of the engine to a plugin's connection. */
class PluginClient extends FakeClient {
  constructor(readonly connection: Connection) {
    super(() => undefined);
  }

  override respond(id: number, error: CsError): void {
    this.write('response', id, error, new Uint8Array(0));
  }

  override dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean {
    this.write('event', id, CsError.OK, encode(codec, value, tail));
    return true;
  }

  private write(kind: 'response' | 'event', id: number, error: CsError, body: Uint8Array): void {
    const { view } = this.connection.reserve(kind, 24 + body.length)!;
    view.setInt32(0, id, true);
    view.setInt32(16, error, true);
    new Uint8Array(view.buffer).set(body, 24);
    this.connection.commit();
  }
}

function routerOf(node: SimulatedNode, clients: PluginClient[]): ClientRouter {
  const router: Pick<ClientRouter, 'accept' | 'opened' | 'closed' | 'request'> = {
    accept: (_, connection) => ({ handle: clients.push(new PluginClient(connection)) - 1 }),
    opened: (handle) => node.attach(clients[handle]!),
    closed: (handle) => node.detach(clients[handle]!),
    request: (handle, frame) =>
      node.handle(clients[handle]!, frame.getInt32(0, true), new Uint8Array(frame.buffer, 16)),
  };
  return router as ClientRouter;
}

describe('the process groups of a plugin', () => {
  let ring: SimulatedRing;
  let time: ManualTime;
  let clients: PluginClient[];
  let heard: string[];
  /** The functions to call when the plugin stops. */
  let cleanups: Set<() => void>;
  /** A program on node 2 that is a member of the group g. */
  let program: FakeClient;

  const recorder: GroupListener = {
    message: (data, { nodeId, pid }) => heard.push(`${nodeId}.${pid}: ${Buffer.from(data).toString()}`),
    members: (members) => heard.push(members.map(({ nodeId, pid }) => `${nodeId}.${pid}`).join(' ')),
    ended: ({ message }) => heard.push(`ended: ${message}`),
  };

  /** Lets the plugin and the ring finish the work that is due. */
  async function work(): Promise<void> {
    for (let round = 0; round < 3; round++) {
      time.advance(0);
      await new Promise(setImmediate);
      ring.settle();
    }
    time.advance(0);
  }

  function startJoin(listener = recorder) {
    const owner = {
      bind: (_: string, callback: unknown) => callback,
      onEnd: (cleanup: () => void) => {
        cleanups.add(cleanup);
        return () => cleanups.delete(cleanup);
      },
    } as unknown as Owner;
    return new GroupsService(routerOf(ring.node(1), clients), time).forOwner(owner).join('g', listener);
  }

  async function join(listener = recorder) {
    const [member] = await Promise.all([startJoin(listener), work()]);
    return member;
  }

  beforeEach(() => {
    [ring, time, clients, heard, cleanups] = [new SimulatedRing(1, 2), new ManualTime(), [], [], new Set()];
    program = ring.member(2, 'g', 5);
    program.take();
  });

  it('exchange messages with programs, and deliver the messages that were sent before the leave', async () => {
    const member = await join();
    ring.node(2).mcast(program, 'hello');
    await work();
    member.send(Buffer.from('goodbye'));
    member.leave();
    await work();
    assert.deepEqual(heard, ['1.0 2.5', '2.5: hello']);
    assert.deepEqual(program.take(), ['[1.0 2.5] +1.0 JOIN', 'hello', 'goodbye', '[2.5] -1.0 PROCESS_DOWN']);
    assert.throws(() => member.send(Buffer.from('late')), { code: 'COTERIE_E_CLIENT_CLOSED' });
    assert.equal(cleanups.size, 0);
  });

  it('assemble a long message, unless it began before the plugin joined', async () => {
    ring.node(2).fragment(program, Fragment.FIRST, 4, 'ab');
    const joining = startJoin();
    ring.visit(2);
    ring.node(2).fragment(program, Fragment.LAST, 4, 'cd');
    time.advance(0);
    await new Promise(setImmediate);
    time.advance(0);
    await Promise.all([joining, work()]);
    ring.node(2).fragment(program, Fragment.FIRST, 6, 'uv');
    ring.node(2).fragment(program, Fragment.CONTINUED, 6, 'wx');
    ring.node(2).fragment(program, Fragment.LAST, 6, 'yz');
    await work();
    assert.deepEqual(heard, ['1.0 2.5', '2.5: uvwxyz']);
  });

  it('call no listener after the leave, even for events that have already arrived', async () => {
    const member = await join();
    ring.node(2).mcast(program, 'unread');
    ring.member(2, 'g', 6);
    clients[0]!.connection.close('the node stops');
    member.leave();
    await work();
    assert.deepEqual(heard, ['1.0 2.5']);
  });

  it('accept a listener without callbacks, and refuse one whose callback is not a function', async () => {
    await assert.rejects(startJoin({ members: 5 as never }), /members/);
    await join({});
    ring.node(2).mcast(program, 'unheard');
    await work();
    clients[0]!.connection.close('the node stops');
    await work();
  });

  it('leave when the plugin stops', async () => {
    await join();
    for (const cleanup of cleanups) cleanup();
    await work();
    assert.equal(program.take().at(-1), '[2.5] -1.0 PROCESS_DOWN');
  });

  it('do not join if the plugin stops first', async () => {
    void startJoin();
    for (const cleanup of cleanups) cleanup();
    await work();
    assert.deepEqual(program.take(), []);
  });

  it('report that the node has ended the membership', async () => {
    const member = await join();
    clients[0]!.connection.close('the node stops');
    await work();
    assert.deepEqual([heard.at(-1), cleanups.size], ['ended: the node stops', 0]);
    assert.throws(() => member.send(Buffer.from('late')), { code: 'COTERIE_E_CLIENT_CLOSED' });
  });

  it('reject a join if the node ends the connection before it has responded', async () => {
    ring.node(1).room = 0;
    const rejected = assert.rejects(startJoin(), { code: 'COTERIE_E_CLIENT_LOST' });
    await work();
    clients[0]!.connection.close('the node stops');
    await Promise.all([rejected, work()]);
    assert.deepEqual(heard, []);
  });

  it('refuse a second membership, and wait for the end of the previous one', async () => {
    const member = await join();
    await assert.rejects(join(), { csError: CsError.EXIST });
    await work();
    assert.equal(ring.node(1).clients.size, 1);
    member.leave();
    const again = startJoin();
    time.advance(0);
    await new Promise(setImmediate);
    time.advance(0);
    await work();
    assert.equal(program.take().at(-1), '[2.5] -1.0 PROCESS_DOWN');
    time.advance(100);
    await Promise.all([again, work()]);
    assert.deepEqual(program.take(), ['[1.0 2.5] +1.0 JOIN']);
  });

  it('refuse a message that is too long, and any message while 16 MiB wait to be sent', async () => {
    const member = await join();
    const longest = new Uint8Array(MAX_MESSAGE);
    assert.throws(() => member.send(new Uint8Array(MAX_MESSAGE + 1)), { code: 'COTERIE_E_CLIENT_TOO_BIG' });
    for (let i = 0; i < 17; i++) member.send(longest);
    assert.throws(() => member.send(new Uint8Array(1)), { code: 'COTERIE_E_CLIENT_OVERFLOW' });
  });
});
