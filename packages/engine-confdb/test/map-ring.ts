import assert from 'node:assert/strict';
import { CsError, ValueType, type Cluster, type Codec, type DatabaseValue, type View } from '@coterie/sdk';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import type { Change } from '../dist/change.js';
import { ClusterMapEngine } from '../dist/cluster-map.js';
import { CHANGE, ChangeMessage } from '../dist/cluster-wire.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { CountingDatabase, encode } from './ports.js';

interface Sent {
  readonly fn: number;
  readonly body: DataView;
}

/** The result of a change. It is empty until the node has answered. */
export interface Answer {
  error?: CsError;
  value?: DatabaseValue | undefined;
}

interface NodeOptions {
  readonly provider?: boolean;
}

/** One node's cluster map. The object is also the node's `Cluster` port, whose state the test sets. */
export class MapNode implements Cluster {
  readonly database = new CountingDatabase();
  readonly map = new ReplicatedMap(this.database);
  readonly time = new ManualTime();
  readonly log = new RecordedLog();
  readonly counters: Record<string, { value: number }> = {};
  readonly engine: ClusterMapEngine;
  /** The messages that have been sent and not yet delivered. */
  readonly sent: Sent[] = [];
  /** The listeners that wait until every member has received a change. */
  readonly unstable: ((stable: boolean) => void)[] = [];
  readonly wire = 2;
  readonly lease = Infinity;
  view: View;
  synchronising = false;
  quorate = true;
  quorateIn = 0;
  /** The number of messages for which the send queue has room. */
  capacity = Infinity;
  /** Whether the last synchronisation has reported that this node's map was replaced. */
  replaced = false;
  readonly agreement = {
    time: 0,
    reached: (kept: boolean) => void (this.replaced ||= !kept),
  } as unknown as NonNullable<Cluster['agreement']>;
  private readonly quorumListeners: ((quorate: boolean) => void)[] = [];

  constructor(
    readonly nodeId: number,
    { provider = false }: NodeOptions = {},
  ) {
    this.view = { ring: { representative: nodeId, sequence: 0 }, members: [nodeId] };
    const { database, map, time } = this;
    if (provider) database.set('quorum.provider', { type: ValueType.string, value: 'corosync_votequorum' });
    const counters = { counter: (name: string) => (this.counters[name] = { value: 0 }) };
    const stability = { reached: (listener: (stable: boolean) => void) => void this.unstable.push(listener) };
    this.engine = new ClusterMapEngine(this, map, counters, stability, time, database);
    this.engine.sync.connect?.(this);
  }

  room(): boolean {
    return this.sent.length < this.capacity;
  }

  multicast<T>(fn: number, codec: Codec<T>, message: T): boolean {
    return this.room() && this.sent.push({ fn, body: encode(codec, message) }) > 0;
  }

  shutdown(reason: string): void {
    assert.fail(reason);
  }

  onQuorum(listener: (quorate: boolean) => void): () => void {
    this.quorumListeners.push(listener);
    return () => undefined;
  }

  setQuorate(quorate: boolean): void {
    this.quorate = quorate;
    for (const listener of this.quorumListeners) listener(quorate);
  }

  submit(change: Change): Answer {
    const answer: Answer = {};
    this.map.submit(change, (error, value) => {
      assert.equal(answer.error, undefined, 'the change was answered twice');
      Object.assign(answer, { error, value });
    });
    return answer;
  }

  /** Delivers a message as the executive does, in memory that is overwritten afterwards. */
  receive(from: number, { fn, body }: Sent): void {
    const { sync } = this.engine;
    const handler = sync.deliveries?.find((delivery) => delivery.fn === fn);
    const packet = new DataView(body.buffer.slice(0));
    const decoded = (fn === CHANGE ? ChangeMessage : handler!.codec).decode(packet, 0, packet.byteLength);
    assert.ok(decoded.ok);
    if (fn === CHANGE) {
      sync.delivered?.();
      this.engine.onChange(decoded.value as ChangeMessage, from);
    } else handler!.deliver(decoded.value, from);
    new Uint8Array(packet.buffer).fill(0xdd);
  }

  /** The values of the shared keys, by their names without the prefix. */
  contents(): Record<string, unknown> {
    const entries = Array.from(this.map.entries(), ([key, { value }]) => [
      key.slice('cluster.'.length),
      value,
    ]);
    return Object.fromEntries(entries) as Record<string, unknown>;
  }
}

let lastSequence = 0;

/** Delivers the messages that these nodes have sent to all of them. */
export function deliver(...nodes: MapNode[]): void {
  for (const from of nodes)
    for (const sent of from.sent.splice(0)) for (const node of nodes) node.receive(from.nodeId, sent);
}

/** Installs a ring of these nodes, and runs its synchronisation up to the activation. */
export function exchange(...nodes: MapNode[]): void {
  const members = nodes.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  const ring = { representative: members[0]!, sequence: (lastSequence += 4) };
  const before = new Map(nodes.map(({ nodeId, view }) => [nodeId, view.ring]));
  for (const node of nodes) {
    const transitional = members.filter((member) => before.get(member) === node.view.ring);
    node.view = { ring, members };
    node.replaced = false;
    node.engine.sync.init({ ring, members, transitional });
  }
  for (let turn = 0, busy = nodes; busy.length > 0; turn++) {
    assert.ok(turn < 1000, 'the synchronisation does not end');
    busy = busy.filter(({ engine }) => engine.sync.process() === 'again');
    deliver(...nodes);
  }
}

/** Forms a ring of these nodes. */
export function form(...nodes: MapNode[]): void {
  exchange(...nodes);
  for (const { engine } of nodes) engine.sync.activate();
}

/** Makes a change through the first node of a ring, and returns the error code of the answer. */
export function commit(change: Change, ...ring: MapNode[]): CsError | undefined {
  const answer = ring[0]!.submit(change);
  deliver(...ring);
  for (const listener of ring[0]!.unstable.splice(0)) listener(true);
  return answer.error;
}

/** Sets a shared key through the first node of a ring. */
export function put(name: string, value: DatabaseValue, ...ring: MapNode[]): void {
  assert.equal(commit({ kind: 'set', key: `cluster.${name}`, value }, ...ring), CsError.OK);
}

export function binary(bytes: Uint8Array): DatabaseValue {
  return { type: ValueType.binary, value: bytes };
}

/** Fills a node's map to exactly 4 MiB, with the keys `cluster.000` to `cluster.255`. */
export function fill(node: MapNode): void {
  const value = binary(new Uint8Array(16 * 1024 - 'cluster.000'.length));
  for (let i = 0; i < 256; i++) put(`${i}`.padStart(3, '0'), value, node);
}
