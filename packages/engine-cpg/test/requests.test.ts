import { strict as assert } from 'node:assert';
import { CsError } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import {
  ClientRequest,
  Fragment,
  Guarantee,
  IterationHandle,
  IterationItem,
  IterationRequest,
  LocalGetResponse,
  MAX_MEMBERS,
  MAX_MESSAGE,
  McastRequest,
  MembershipRequest,
  MembershipResponse,
  PartialMcastRequest,
} from '../dist/client-messages.js';
import { CpgEngine } from '../dist/engine.js';
import { decode, encode, type FakeClient } from './fake-client.js';
import { SimulatedRing, nameBytes, type SimulatedNode } from './simulated-ring.js';

function alone(): { ring: SimulatedRing; node: SimulatedNode; client: FakeClient } {
  const ring = new SimulatedRing(1);
  const node = ring.node(1);
  return { ring, node, client: node.connect() };
}

const partial = (total: number, type: number, data: string) =>
  encode(PartialMcastRequest, { guarantee: 0, total, type, data: Buffer.from(data) });

function iterate(node: SimulatedNode, client: FakeClient, type: number, group = ''): string[] {
  const request = encode(IterationRequest, { group: nameBytes(group), type });
  assert.equal(node.request(client, 5, request), CsError.OK);
  const handle = client.responses.at(-1)!.body;
  const items: string[] = [];
  while (node.request(client, 6, handle) === CsError.OK) {
    const item = decode(IterationItem, client.responses.at(-1)!.body);
    items.push(`${item.group} ${item.nodeId} ${item.pid}`);
  }
  assert.equal(client.responses.at(-1)?.error, CsError.NO_SECTIONS);
  assert.equal(node.request(client, 7, handle), CsError.OK);
  assert.equal(node.request(client, 7, handle), CsError.BAD_HANDLE);
  assert.equal(node.request(client, 6, handle), CsError.BAD_HANDLE);
  return items;
}

describe('requests', () => {
  it('change the state of a connection', () => {
    const { ring, node, client } = alone();
    const refused = () => node.counters.get('mcast_refused')?.value;
    assert.equal(node.leave(client, 'g', 1), CsError.NOT_EXIST);
    assert.equal(node.request(client, 12, partial(2, 1, 'a')), CsError.NOT_EXIST);
    node.mcast(client, 'too early');
    assert.equal(refused(), 1);

    assert.equal(node.join(client, 'g', 1), CsError.OK);
    assert.equal(node.join(client, 'g', 1), CsError.EXIST);
    assert.equal(node.join(client, 'h', 1), CsError.EXIST);
    assert.equal(node.leave(client, 'g', 1), CsError.BUSY);
    node.mcast(client, 'joining');
    ring.settle();
    assert.equal(node.join(client, 'h', 1), CsError.EXIST);
    node.mcast(client, 'joined');
    assert.equal(node.leave(client, 'other', 1), CsError.NOT_EXIST);
    assert.equal(node.leave(client, 'g', 1), CsError.OK);
    node.mcast(client, 'leaving');
    assert.equal(node.leave(client, 'g', 1), CsError.NOT_EXIST);
    assert.equal(node.join(client, 'g', 1), CsError.EXIST);
    assert.equal(node.join(client, 'h', 1), CsError.BUSY);
    ring.settle();
    assert.equal(node.leave(client, 'g', 1), CsError.NOT_EXIST);
    node.mcast(client, 'left');
    assert.deepEqual(client.texts(), ['joining', 'joined']);
    assert.equal(refused(), 3);
  });

  for (const next of ['g', 'h'])
    it(`let a connection that has left the group g join ${next}, and send it only the messages of that group`, () => {
      const { ring, node } = alone();
      const [client, inG, inH] = [ring.member(1, 'g', 1), ring.member(1, 'g', 2), ring.member(1, 'h', 3)];
      node.leave(client, 'g', 1);
      node.mcast(inG, 'between');
      ring.settle();
      assert.equal(node.join(client, next, 1), CsError.OK);
      ring.settle();
      node.mcast(inG, 'g');
      node.mcast(inH, 'h');
      node.mcast(client, 'own');
      ring.settle();
      assert.deepEqual(client.texts(), [next, 'own']);
    });

  it('keep the new membership of a process when the connection on which it has left ends', () => {
    const { ring, node, client } = alone();
    const previous = ring.member(1, 'g', 1);
    node.leave(previous, 'g', 1);
    ring.settle();
    assert.equal(node.join(client, 'g', 1), CsError.OK);
    previous.close('gone');
    ring.settle();
    node.mcast(client, 'still here');
    ring.settle();
    assert.deepEqual(client.texts(), ['still here']);
  });

  it('let a process join again only after its leave was delivered (E8)', () => {
    const { ring, node, client } = alone();
    node.join(client, 'g', 7);
    ring.settle();
    const other = node.connect();
    assert.equal(node.join(other, 'g', 7), CsError.EXIST);
    assert.equal(node.join(other, 'g', 8), CsError.OK);
    for (let i = 0; i < 1000; i++) {
      const previous = [...node.clients].at(-1)!;
      const next = node.connect();
      if (i % 2 === 0) ring.settle();
      previous.close('gone');
      assert.equal(node.join(next, 'g', 8), CsError.TRY_AGAIN);
      ring.settle();
      assert.equal(node.join(next, 'g', 8), CsError.OK);
    }
    ring.settle();
    assert.deepEqual(node.engine.dump(), {
      g: [
        { nodeId: 1, pid: 7 },
        { nodeId: 1, pid: 8 },
      ],
    });
    const left = client.configurations().filter((event) => event.left.length > 0);
    assert.equal(left.length, 1000);
  });

  it('that send wait for the end of synchronisation, and questions do not', () => {
    const ring = new SimulatedRing(1, 2);
    const node = ring.node(1);
    const client = node.connect();
    node.join(client, 'g', 1);
    ring.settle();
    ring.form([1, 2]);
    assert.equal(node.join(node.connect(), 'g', 2), 'busy');
    assert.equal(node.leave(client, 'g', 1), 'busy');
    assert.equal(node.mcast(client, 'x'), 'busy');
    assert.equal(node.request(client, 12, partial(1, 1, 'x')), 'busy');
    assert.equal(node.request(client, 8, new Uint8Array(0)), 'busy');
    assert.equal(node.request(client, 4, new Uint8Array(0)), CsError.OK);
    assert.deepEqual(decode(LocalGetResponse, client.responses.at(-1)!.body), { nodeId: 1 });
    assert.deepEqual(iterate(node, client, 3), ['g 1 1']);
    ring.settle();
    assert.equal(node.leave(client, 'g', 1), CsError.OK);
  });

  it('accept names of up to 128 arbitrary bytes (P7)', () => {
    const { ring, node } = alone();
    const names = ['', '\0', 'g', 'g\0', 'g\0h', '\xff'.repeat(128)];
    names.forEach((name, i) => assert.equal(node.join(node.connect(), name, i + 1), CsError.OK));
    ring.settle();
    assert.deepEqual(
      iterate(node, node.connect(), 1),
      names.map((name) => `${name} 0 0`),
    );
    assert.equal(node.join(node.connect(), 'x'.repeat(129), 1), CsError.NAME_TOO_LONG);
    const name = nameBytes('x');
    const request = encode(MembershipRequest, { group: { ...name, length: 2 ** 32 - 1 } });
    const client = node.connect();
    assert.equal(node.request(client, 3, request), CsError.OK);
    assert.deepEqual(decode(MembershipResponse, client.responses.at(-1)!.body), { members: [] });
  });

  it('get responses of the sizes that libcpg reads', () => {
    const { ring, node, client } = alone();
    node.join(client, 'g', 5);
    ring.settle();
    assert.equal(node.request(client, 3, encode(MembershipRequest, { group: nameBytes('g') })), CsError.OK);
    const { id, body } = client.responses.at(-1)!;
    assert.deepEqual([id, body.length], [3, 9248 - 24]);
    assert.deepEqual(decode(MembershipResponse, body), { members: [{ nodeId: 1, pid: 5, reason: 0 }] });
  });

  it('iterate over names, a group or all groups, as they were at the start', () => {
    const { ring, node, client } = alone();
    for (const [group, pid] of [
      ['b', 2],
      ['a', 3],
      ['b', 1],
    ] as const) {
      node.join(node.connect(), group, pid);
    }
    ring.settle();
    assert.deepEqual(iterate(node, client, 1), ['b 0 0', 'a 0 0']);
    assert.deepEqual(iterate(node, client, 2, 'b'), ['b 1 1', 'b 1 2']);
    assert.deepEqual(iterate(node, client, 2, 'none'), []);
    assert.deepEqual(iterate(node, client, 3), ['b 1 1', 'b 1 2', 'a 1 3']);
    for (const type of [0, 4]) {
      const request = encode(IterationRequest, { group: nameBytes(''), type });
      assert.equal(node.request(client, 5, request), CsError.INVALID_PARAM);
    }
  });

  it('cannot use the iterations of other connections, nor have too many (P8, P13)', () => {
    const { node, client } = alone();
    const request = encode(IterationRequest, { group: nameBytes(''), type: 3 });
    for (let i = 0; i < 64; i++) assert.equal(node.request(client, 5, request), CsError.OK);
    assert.equal(node.request(client, 5, request), CsError.NO_RESOURCES);
    const handle = encode(IterationHandle, { handle: 1n });
    assert.equal(node.request(node.connect(), 6, handle), CsError.BAD_HANDLE);
    assert.equal(
      node.request(client, 6, encode(IterationHandle, { handle: 2n ** 64n - 1n })),
      CsError.BAD_HANDLE,
    );
  });

  it('send fragments unless the group has changed in between', () => {
    const { ring, node, client } = alone();
    node.join(client, 'g', 1);
    ring.settle();
    assert.equal(node.request(client, 12, partial(6, 1, 'ab')), CsError.OK);
    assert.equal(node.request(client, 12, partial(6, 2, 'cd')), CsError.OK);
    assert.equal(node.request(client, 12, partial(6, 3, 'ef')), CsError.OK);
    ring.settle();
    assert.deepEqual(
      client.heard.filter(({ type }) => type === 'partial'),
      [
        { type: 'partial', total: 6, fragment: 1, pid: 1, data: 'ab' },
        { type: 'partial', total: 6, fragment: 2, pid: 1, data: 'cd' },
        { type: 'partial', total: 6, fragment: 3, pid: 1, data: 'ef' },
      ],
    );
    assert.equal(node.request(client, 12, partial(6, 1, 'ab')), CsError.OK);
    node.join(node.connect(), 'g', 2);
    ring.settle();
    assert.equal(node.request(client, 12, partial(6, 2, 'cd')), CsError.INTERRUPT);
    assert.equal(node.request(client, 12, partial(6, 3, 'ef')), CsError.INTERRUPT);
    assert.equal(node.request(client, 12, partial(6, 1, 'ab')), CsError.OK);
  });

  it('are refused for fragments that would overrun the buffer of a receiving libcpg', () => {
    const { ring, node, client } = alone();
    node.join(client, 'g', 1);
    ring.settle();
    assert.equal(node.request(client, 12, partial(2, 1, 'abc')), CsError.INVALID_PARAM);
    assert.equal(node.request(client, 12, partial(4, 1, 'ab')), CsError.OK);
    assert.equal(node.request(client, 12, partial(5, 2, 'cde')), CsError.INVALID_PARAM);
    assert.equal(node.request(client, 12, partial(4, 2, 'cde')), CsError.INVALID_PARAM);
    assert.equal(node.request(client, 12, partial(4, 9, 'cd')), CsError.INVALID_PARAM);
    assert.equal(node.request(client, 12, partial(4, 3, 'cd')), CsError.OK);
  });

  it('are refused for a fragment that is longer than the longest message', () => {
    const { ring, node } = alone();
    const client = ring.member(1, 'g', 1);
    const send = (length: number) =>
      node.fragment(client, Fragment.FIRST, 2 * MAX_MESSAGE, 'x'.repeat(length));
    assert.deepEqual([send(MAX_MESSAGE + 1), send(MAX_MESSAGE)], [CsError.INVALID_PARAM, CsError.OK]);
  });

  it('change nothing if the send queue refuses their message, so that the client can repeat them', () => {
    const { ring, node, client } = alone();
    const refusedOnce = (request: () => unknown) => {
      node.refuses = true;
      assert.equal(request(), CsError.TRY_AGAIN);
      node.refuses = false;
      assert.equal(request(), CsError.OK);
      ring.settle();
    };
    refusedOnce(() => node.join(client, 'g', 1));
    refusedOnce(() => node.fragment(client, Fragment.FIRST, 4, 'ab'));
    refusedOnce(() => node.fragment(client, Fragment.LAST, 4, 'cd'));
    refusedOnce(() => node.leave(client, 'g', 1));
    assert.deepEqual(client.take(), ['[1.1] +1.1 JOIN', 'fragment ab', 'fragment cd', '[] -1.1 LEAVE']);
  });

  it('cannot leave a group whose name only begins like the name of the joined group', () => {
    const { ring, node } = alone();
    const client = ring.member(1, 'group', 1);
    for (const name of ['gro', 'groups', 'GROUP'])
      assert.equal(node.leave(client, name, 1), CsError.NOT_EXIST);
    assert.equal(node.leave(client, 'group', 1), CsError.OK);
  });

  it('let a process join again only after its leave was delivered, if it disconnected while leaving', () => {
    const { ring, node, client } = alone();
    const previous = ring.member(1, 'g', 1);
    node.leave(previous, 'g', 1);
    previous.close('gone');
    assert.equal(node.join(client, 'g', 1), CsError.TRY_AGAIN);
    ring.settle();
    assert.equal(node.join(client, 'g', 1), CsError.OK);
  });

  it('do not take the leave of a process on another node for the leave of a local process with its pid', () => {
    const ring = new SimulatedRing(1, 2);
    const [node, remote] = [ring.node(1), ring.member(2, 'g', 7)];
    const local = node.connect();
    node.join(local, 'g', 7);
    local.close('gone');
    remote.close('gone');
    ring.visit(2);
    assert.equal(node.join(node.connect(), 'g', 7), CsError.TRY_AGAIN);
    assert.equal(node.join(node.connect(), 'g2', 7), CsError.OK);
  });

  it('end a membership at finalize, and leave the next connection of that process alone', () => {
    const { ring, node } = alone();
    const first = ring.member(1, 'g', 1);
    node.request(first, ClientRequest.FINALIZE, new Uint8Array(0));
    ring.settle();
    const second = ring.member(1, 'g', 1);
    first.close('gone');
    ring.settle();
    assert.equal(node.join(node.connect(), 'g', 1), CsError.EXIST);
    assert.deepEqual(second.take(), ['[1.1] +1.1 JOIN']);
  });

  it('that only ask questions or finalize are open to clients with read access', () => {
    const { MEMBERSHIP, LOCAL_GET, ITERATION_INITIALIZE, ITERATION_NEXT, ITERATION_FINALIZE, FINALIZE } =
      ClientRequest;
    const readOnly = requestHandlers(CpgEngine).filter((handler) => handler.readOnly);
    assert.deepEqual(
      new Set(readOnly.map(({ id }) => id)),
      new Set([MEMBERSHIP, LOCAL_GET, ITERATION_INITIALIZE, ITERATION_NEXT, ITERATION_FINALIZE, FINALIZE]),
    );
  });

  it('of a slow reader are delayed only at the start of a message, because it reads nothing until the end', () => {
    const paced = (id: number, request: object) =>
      requestHandlers(CpgEngine)
        .find((handler) => handler.id === id)
        ?.paced?.(request as never);
    assert.deepEqual(
      Object.values(Fragment).map((type) => paced(ClientRequest.PARTIAL_MCAST, { type })),
      [true, false, false],
    );
    assert.equal(paced(ClientRequest.ZERO_COPY_EXECUTE, {}), true);
  });

  it('of C programs get safe delivery only if the configuration says so', () => {
    const ring = new SimulatedRing(1);
    const node = ring.node(1);
    const client = node.connect();
    node.join(client, 'g', 10);
    ring.settle();
    node.mcast(client, 'agreed', Guarantee.SAFE);
    ring.settle();
    assert.deepEqual([client.texts(), node.unsettled.length], [['agreed'], 0]);
    node.section.safe = 'yes';
    node.mcast(client, 'safe', Guarantee.SAFE);
    node.mcast(client, 'behind it', Guarantee.AGREED);
    ring.settle();
    assert.deepEqual([client.texts(), node.unsettled.length], [['agreed'], 1]);
    node.unsettled[0]!(true);
    assert.deepEqual(client.texts(), ['agreed', 'safe', 'behind it']);
  });

  it('are refused if they are invalid (P6)', () => {
    const { ring, node, client } = alone();
    node.join(client, 'g', 1);
    ring.settle();
    const sent = node.sent.length;
    const lies = encode(McastRequest, { guarantee: 0, data: Buffer.from('abc') });
    lies[16] = 4;
    node.request(client, 2, lies);
    node.request(client, 2, encode(McastRequest, { guarantee: 0, data: new Uint8Array(MAX_MESSAGE + 1) }));
    assert.equal(node.request(client, 0, new Uint8Array(151)), CsError.INVALID_PARAM);
    assert.equal(node.request(client, 6, new Uint8Array(7)), CsError.INVALID_PARAM);
    assert.equal(node.sent.length, sent);
    node.request(client, 2, encode(McastRequest, { guarantee: 0, data: new Uint8Array(MAX_MESSAGE) }));
    assert.equal(node.sent.length, sent + 1);
  });

  it('cannot use zero copy without shared files or without a membership', () => {
    const { ring, node, client } = alone();
    assert.equal(node.request(client, 9, new Uint8Array(136)), CsError.NOT_SUPPORTED);
    assert.equal(node.request(client, 10, new Uint8Array(16)), CsError.BAD_HANDLE);
    assert.equal(node.request(client, 11, new Uint8Array(8)), CsError.NOT_EXIST);
    node.join(client, 'g', 1);
    ring.settle();
    assert.equal(node.request(client, 11, new Uint8Array(8)), CsError.BAD_HANDLE);
  });

  it('do not count the pending joins of other groups against the limit of a group', () => {
    const { node } = alone();
    for (let pid = 1; pid <= MAX_MEMBERS; pid++) node.join(node.connect(), 'g', pid);
    assert.equal(node.join(node.connect(), 'h', 1), CsError.OK);
  });

  it('let only as many local processes join as fit into one join list', () => {
    const { ring, node } = alone();
    let joined = 0;
    while (joined <= 7274 && node.join(node.connect(), `${joined}`, 1) === CsError.OK) {
      joined++;
      ring.visit(1);
    }
    assert.equal(joined, 7274);
  });

  it('list no members for a group that does not exist', () => {
    const { node, client } = alone();
    assert.equal(
      node.request(client, 3, encode(MembershipRequest, { group: nameBytes('none') })),
      CsError.OK,
    );
    assert.deepEqual(decode(MembershipResponse, client.responses.at(-1)!.body), { members: [] });
  });

  it('let as many processes join a group as libcpg can list', () => {
    const { ring, node } = alone();
    const first = node.connect();
    node.join(first, 'g', 1);
    for (let pid = 2; pid <= MAX_MEMBERS; pid++)
      assert.equal(node.join(node.connect(), 'g', pid), CsError.OK);
    assert.equal(node.join(node.connect(), 'g', 999), CsError.NO_RESOURCES, 'before the joins are delivered');
    ring.settle();
    assert.equal(node.join(node.connect(), 'g', 999), CsError.NO_RESOURCES);
    assert.equal(node.join(node.connect(), 'h', 999), CsError.OK);
    assert.equal(first.configurations().at(-1)?.members.length, MAX_MEMBERS);
    for (const byte of [1, 2, 3]) {
      const join = node.sent[2]!.slice();
      join[152] = byte;
      node.deliver(2, join);
    }
    assert.equal(first.configurations().at(-1)?.members.length, MAX_MEMBERS);
  });
});
