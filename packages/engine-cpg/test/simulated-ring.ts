import { strict as assert } from 'node:assert';
import {
  CsError,
  type Client,
  type ClientFiles,
  type Clients,
  type Cluster,
  type Codec,
  type NodeId,
  type RingId,
  type View,
} from '@coterie/sdk';
import { deliveryHandlers, requestHandlers } from '@coterie/sdk/host';
import { FakeOutbox } from '@coterie/test-support';
import { ClientRequest, Join, Leave, McastRequest, PartialMcastRequest } from '../dist/client-messages.js';
import { CpgEngine } from '../dist/engine.js';
import { FakeClient, encode } from './fake-client.js';

const HEADER = 16;
type Handler = (value: unknown, other: unknown) => void;

/** A message of the engine, or the barrier at the end of its part of synchronisation. */
type Sent = { readonly bytes: Uint8Array; readonly safe: boolean } | { readonly barrier: RingId };

/** One daemon, as the engine sees it. */
export class SimulatedNode {
  readonly clients = new Set<Client>();
  readonly engine: CpgEngine;
  view: View;
  synchronising = false;
  /** The number of messages for which the send queue has room. */
  room = Infinity;
  /** Whether the send queue refuses messages although it has reported room. */
  refuses = false;
  readonly counters = new Map<string, { value: number }>();
  /** All messages that the engine has sent, in the format of the wire. */
  readonly sent: Uint8Array[] = [];

  /** Those who wait until every member is known to have a message. The test tells them. */
  readonly unsettled: ((stable: boolean) => void)[] = [];
  /** The section `cpg` of its configuration. */
  readonly section: { safe: 'yes' | 'no' } = { safe: 'no' };
  private readonly safe = {
    wanted: false,
    multicast: <T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array) =>
      this.multicast(fn, codec, value, tail, true),
    settled: (listener: (stable: boolean) => void) => void this.unsettled.push(listener),
  };

  /** Messages that are sent during synchronisation overtake those that waited before it, as in totempg. */
  private readonly normal: Sent[] = [];
  private readonly transitional: Sent[] = [];
  private pending = false;
  private step: 'process' | 'barrier' | 'done' = 'done';
  private readonly barriers = new Set<NodeId>();
  private readonly outbox: FakeOutbox;

  constructor(
    readonly nodeId: NodeId,
    files?: ClientFiles,
  ) {
    this.view = { ring: { representative: nodeId, sequence: 0 }, members: [nodeId] };
    const cluster = this.cluster();
    const clients: Clients = {
      size: 0,
      dispatch: (id, codec, value, tail) => {
        for (const client of this.clients) client.dispatch(id, codec, value, tail);
      },
      [Symbol.iterator]: (): Iterator<Client> => this.clients.values(),
    };
    const counters = {
      counter: (name: string) => {
        const counter = this.counters.get(name) ?? { value: 0 };
        this.counters.set(name, counter);
        return counter;
      },
    };
    this.outbox = new FakeOutbox(cluster);
    this.engine = new CpgEngine(cluster, clients, this.outbox, counters, files, this.safe, {
      section: this.section,
      present: true,
      onReload: () => () => undefined,
    });
  }

  get waiting(): number {
    return this.transitional.length + (this.synchronising ? 0 : this.normal.length);
  }

  get busy(): boolean {
    return this.synchronising || this.waiting > 0 || this.outbox.waiting.length > 0;
  }

  connect(): FakeClient {
    const client = new FakeClient((gone) => this.detach(gone));
    this.attach(client);
    return client;
  }

  attach(client: Client): void {
    this.clients.add(client);
    this.engine.onConnect(client as Client<never>);
  }

  detach(client: Client): void {
    this.clients.delete(client);
    this.engine.onDisconnect(client as Client<never>);
  }

  /** Passes a request to the engine as the executive does. Returns `busy` if the executive would make it wait. */
  handle(client: Client, id: number, body: Uint8Array): 'taken' | 'busy' {
    const handler = requestHandlers(CpgEngine).find((candidate) => candidate.id === id);
    assert.ok(handler, `request ${id}`);
    if (handler.flowControl && (this.synchronising || this.room <= 0)) return 'busy';
    const decoded = handler.codec.decode(
      new DataView(body.buffer, body.byteOffset, body.byteLength),
      0,
      body.length,
    );
    if (decoded.ok) this.method(handler.method)(decoded.value, client);
    else if (!handler.oneWay) client.respond(0, CsError.INVALID_PARAM);
    return 'taken';
  }

  /** The error in the response: `busy` if there was none yet, undefined if the request gets no response. */
  request(client: FakeClient, id: number, body: Uint8Array): CsError | 'busy' | undefined {
    const answers = client.responses.length;
    if (this.handle(client, id, body) === 'busy') return 'busy';
    assert.equal(client.responses.length - answers, id === ClientRequest.MCAST ? 0 : 1);
    return client.responses[answers]?.error;
  }

  join(client: FakeClient, group: string, pid: number, flags = 0) {
    return this.request(client, 0, encode(Join, { group: nameBytes(group), pid, flags }));
  }

  leave(client: FakeClient, group: string, pid: number) {
    return this.request(client, 1, encode(Leave, { group: nameBytes(group), pid }));
  }

  mcast(client: FakeClient, text: string, guarantee = 0) {
    return this.request(client, 2, encode(McastRequest, { guarantee, data: Buffer.from(text) }));
  }

  /** Sends one fragment of a message of `total` bytes. */
  fragment(client: FakeClient, type: number, total: number, text: string, guarantee = 0) {
    const request = { guarantee, total, type, data: Buffer.from(text) };
    return this.request(client, ClientRequest.PARTIAL_MCAST, encode(PartialMcastRequest, request));
  }

  /** Delivers a message to the engine as the executive does, in memory that is overwritten afterwards. */
  deliver(from: NodeId, message: Uint8Array): boolean {
    const bytes = Buffer.from(message);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const fn = view.getUint32(0, true) & 0xffff;
    const handler = deliveryHandlers(CpgEngine).find((candidate) => candidate.fn === fn);
    assert.ok(handler, `function ${fn}`);
    const decoded = handler.codec.decode(view, HEADER, bytes.length - HEADER);
    if (decoded.ok) this.method(handler.method)(decoded.value, from);
    bytes.fill(0xdd);
    return decoded.ok;
  }

  receive(from: NodeId, sent: Sent): void {
    if ('bytes' in sent) {
      this.safe.wanted = sent.safe;
      this.deliver(from, sent.bytes);
      this.safe.wanted = false;
    }
    if ('barrier' in sent && this.synchronising && sent.barrier.sequence === this.view.ring.sequence) {
      this.barriers.add(from);
      if (this.view.members.every((member) => this.barriers.has(member))) this.activate();
    }
  }

  install(view: View, transitional: readonly NodeId[]): void {
    if (this.pending) this.engine.sync.abort();
    for (const settle of this.unsettled.splice(0)) settle(false);
    this.view = view;
    this.synchronising = true;
    this.pending = true;
    this.step = 'process';
    this.barriers.clear();
    this.engine.sync.init({ ...view, transitional });
  }

  /** The token visits this node, which takes a step of synchronisation or sends one message. */
  token(): Sent | undefined {
    this.outbox.flush();
    if (this.waiting === 0 && this.synchronising) this.synchronise();
    return this.transitional.shift() ?? (this.synchronising ? undefined : this.normal.shift());
  }

  /** A step sends one message, so the lists and barriers of the members may arrive in any order. */
  private synchronise(): void {
    if (this.step === 'process') {
      this.room = 1;
      if (this.engine.sync.process() === 'done') this.step = 'barrier';
      this.room = Infinity;
      if (this.waiting > 0) return;
    }
    if (this.step === 'barrier') {
      this.step = 'done';
      this.transitional.push({ barrier: this.view.ring });
    }
  }

  private activate(): void {
    this.pending = false;
    this.engine.sync.activate();
    this.synchronising = false;
  }

  private cluster(): Cluster {
    // oxlint-disable-next-line typescript/no-this-alias
    const node = this;
    return {
      nodeId: this.nodeId,
      get view() {
        return node.view;
      },
      get synchronising() {
        return node.synchronising;
      },
      quorate: true,
      lease: Infinity,
      wire: 1,
      room: () => node.room > 0,
      shutdown: (reason) => assert.fail(reason),
      onQuorum: () => () => undefined,
      multicast: (fn, codec, value, tail) => node.multicast(fn, codec, value, tail),
    };
  }

  private multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array, safe = false): boolean {
    if (this.room <= 0 || this.refuses) return false;
    this.room--;
    const body = encode(codec, value, tail);
    const bytes = new Uint8Array(HEADER + body.length);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, (2 << 16) | fn, true);
    view.setInt32(8, bytes.length, true);
    bytes.set(body, HEADER);
    this.sent.push(bytes);
    (this.synchronising ? this.transitional : this.normal).push({ bytes, safe });
    return true;
  }

  private method(name: string | symbol): Handler {
    return (this.engine as unknown as Record<string | symbol, Handler>)[name]!.bind(this.engine);
  }
}

/** Nodes in one or more rings, each with one order of messages. They act only when the test calls for it. */
export class SimulatedRing {
  readonly nodes = new Map<NodeId, SimulatedNode>();
  /** The nodes that do not receive anything. */
  readonly deaf = new Set<NodeId>();
  private sequence = 0;

  constructor(...nodeIds: NodeId[]) {
    for (const nodeId of nodeIds) this.start(nodeId);
    this.form(nodeIds);
    this.settle();
  }

  node(nodeId: NodeId): SimulatedNode {
    const node = this.nodes.get(nodeId);
    assert.ok(node, `node ${nodeId} is down`);
    return node;
  }

  start(nodeId: NodeId, files?: ClientFiles): SimulatedNode {
    const node = new SimulatedNode(nodeId, files);
    this.nodes.set(nodeId, node);
    return node;
  }

  /** Connects a client to a node, and waits until it has joined the group. */
  member(nodeId: NodeId, group: string, pid: number, flags = 0): FakeClient {
    const client = this.node(nodeId).connect();
    assert.equal(this.node(nodeId).join(client, group, pid, flags), CsError.OK);
    this.settle();
    return client;
  }

  /** Forms a ring of each list of nodes, and waits until all of them have synchronised. */
  change(...rings: readonly (readonly NodeId[])[]): void {
    for (const members of rings) this.form(members);
    this.settle();
  }

  /** Stops a node without a message. The test then has to form a ring of the others. */
  kill(nodeId: NodeId): void {
    this.nodes.delete(nodeId);
  }

  /** Installs a ring of these members on each of them, and begins synchronisation. */
  form(members: readonly NodeId[]): void {
    this.sequence += 4;
    const ring = { representative: Math.min(...members), sequence: this.sequence };
    const view = { ring, members: [...members].sort((a, b) => a - b) };
    const before = new Map(members.map((member) => [member, this.node(member).view.ring]));
    for (const member of members) {
      const own = before.get(member);
      const transitional = own?.sequence === 0 ? [] : members.filter((other) => before.get(other) === own);
      this.node(member).install(view, transitional);
    }
  }

  /** Lets the token visit a node, which sends at most one message to the whole ring. Returns false if it had none. */
  visit(nodeId: NodeId): boolean {
    const node = this.node(nodeId);
    const sent = node.token();
    if (sent === undefined) return false;
    for (const member of node.view.members) {
      const other = this.nodes.get(member);
      if (other?.view.ring === node.view.ring && !this.deaf.has(member)) other.receive(nodeId, sent);
    }
    return true;
  }

  /** Passes the token until no node has a message left. */
  settle(): void {
    for (let turns = 0; [...this.nodes.values()].some((node) => node.busy); turns++) {
      assert.ok(turns < 100_000, 'the ring never settles');
      for (const nodeId of this.nodes.keys()) this.visit(nodeId);
    }
  }
}

/** A name as a request has it (`mar_cpg_name_t`). */
export function nameBytes(name: string): { length: number; value: Uint8Array } {
  const bytes = Buffer.from(name, 'latin1');
  const value = new Uint8Array(128);
  value.set(bytes.subarray(0, 128));
  return { length: bytes.length, value };
}
