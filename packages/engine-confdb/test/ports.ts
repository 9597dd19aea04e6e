import assert from 'node:assert/strict';
import { MemoryDatabase } from '@coterie/observe';
import type { Client, Cluster, Codec, DatabaseChange, View } from '@coterie/sdk';
import { deliveryHandlers, requestHandlers } from '@coterie/sdk/host';
import { FakeClient, FakeOutbox, RecordedLog } from '@coterie/test-support';
import { CmapEngine } from '../dist/cmap.js';
import { ReplicatedMap } from '../dist/replicated-map.js';

/** The node's database, with a count of its trackers. An error of a listener fails the test. */
export class CountingDatabase extends MemoryDatabase {
  readonly activeTrackers = new Set<() => void>();

  constructor() {
    super(assert.ifError);
  }

  override track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void {
    const remove = super.track(key, prefix, listener);
    this.activeTrackers.add(remove);
    return () => {
      this.activeTrackers.delete(remove);
      remove();
    };
  }
}

/** The engine of one node, on simulated ports. */
export class FakeNode {
  readonly database = new CountingDatabase();
  readonly sent: DataView[] = [];
  readonly log = new RecordedLog();
  readonly engine: CmapEngine;
  full = false;
  shutdown: string | undefined;
  readonly outbox: FakeOutbox;

  constructor(readonly nodeId = 1) {
    const cluster: Cluster = {
      nodeId,
      view: { ring: { representative: nodeId, sequence: 0 }, members: [nodeId] } satisfies View,
      synchronising: false,
      quorate: true,
      lease: Infinity,
      wire: 1,
      multicast: (_, codec, value) => {
        if (!this.full) this.sent.push(encode(codec, value));
        return !this.full;
      },
      room: () => !this.full,
      shutdown: (reason) => void (this.shutdown = reason),
      onQuorum: () => () => undefined,
    };
    this.outbox = new FakeOutbox(cluster);
    const replicated = new ReplicatedMap(this.database);
    this.engine = new CmapEngine(cluster, this.database, this.log, this.outbox, replicated);
    this.engine.start();
  }

  connect(uid = 0): FakeClient {
    const client = new FakeClient(1, uid);
    this.engine.onConnect(client);
    return client;
  }

  request<T>(client: FakeClient, id: number, codec: Codec<T>, value: T): void {
    assert.ok(this.rawRequest(client, id, encode(codec, value)));
  }

  /** Sends a request. Returns false if the executive would refuse it because of its codec. */
  rawRequest(client: Client, id: number, body: DataView): boolean {
    const handler = requestHandlers(CmapEngine).find((handler) => handler.id === id);
    assert.ok(handler, `request ${id}`);
    const decoded = handler.codec.decode(body, 0, body.byteLength);
    if (decoded.ok) call(this.engine, handler.method, decoded.value, client);
    return decoded.ok;
  }

  deliver(from: number, body: DataView): boolean {
    const [handler] = deliveryHandlers(CmapEngine);
    assert.ok(handler);
    const decoded = handler.codec.decode(body, 0, body.byteLength);
    if (decoded.ok) call(this.engine, handler.method, decoded.value, from);
    return decoded.ok;
  }
}

export function encode<T>(codec: Codec<T>, value: T): DataView {
  const view = new DataView(new ArrayBuffer(codec.size(value)));
  assert.equal(codec.encode(value, view, 0), view.byteLength);
  return view;
}

function call(engine: CmapEngine, method: string | symbol, ...parameters: unknown[]): void {
  (engine as unknown as Record<string | symbol, (...parameters: unknown[]) => void>)[method]!(...parameters);
}
