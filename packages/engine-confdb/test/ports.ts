import assert from 'node:assert/strict';
import {
  CoterieError,
  ValueType,
  type Adjusted,
  type Client,
  type Cluster,
  type Codec,
  type Database,
  type DatabaseChange,
  type DatabaseValue,
  type Logger,
  type View,
} from '@coterie/sdk';
import { deliveryHandlers, requestHandlers } from '@coterie/sdk/host';
import { FakeClient, FakeOutbox } from '@coterie/test-support';
import { CmapEngine } from '../dist/cmap.js';
import { ReplicatedMap } from '../dist/replicated-map.js';

interface Tracker {
  readonly key: string;
  readonly prefix: boolean;
  readonly listener: (change: DatabaseChange) => void;
}

/** A minimal database that keeps the contract. */
export class FakeDatabase implements Database {
  readonly trackers = new Set<Tracker>();
  private readonly values = new Map<string, DatabaseValue>();
  private readonly protected = new Set<string>();

  get(key: string): DatabaseValue | undefined {
    return this.values.get(key);
  }

  set(key: string, value: DatabaseValue): void {
    if (typeof value.value === 'string' && value.value.length > 16_384) {
      throw new CoterieError('COTERIE_E_DATABASE_VALUE', 'too long');
    }
    const old = this.values.get(key);
    if (!old && !/^[A-Za-z0-9._\-/:]{3,255}$/.test(key))
      throw new CoterieError('COTERIE_E_DATABASE_KEY', key);
    if (old?.type === value.type && old.value === value.value) return;
    this.values.set(key, value);
    this.tell({ kind: old ? 'modify' : 'add', key, old, value });
  }

  adjust(key: string, step: number): Adjusted {
    const old = this.values.get(key);
    if (!old) return 'missing';
    if (old.type !== ValueType.uint8) return 'not-integer';
    this.set(key, { type: ValueType.uint8, value: (old.value + step) & 0xff });
    return 'done';
  }

  delete(key: string): boolean {
    const old = this.values.get(key);
    if (!this.values.delete(key)) return false;
    this.tell({ kind: 'delete', key, old, value: undefined });
    return true;
  }

  keys(prefix = ''): string[] {
    return [...this.values.keys()].filter((key) => key.startsWith(prefix)).sort();
  }

  track(key: string, prefix: boolean, listener: (change: DatabaseChange) => void): () => void {
    const tracker = { key, prefix, listener };
    this.trackers.add(tracker);
    return () => this.trackers.delete(tracker);
  }

  change(): never {
    throw new Error('not used by this engine');
  }

  onChange(): never {
    throw new Error('not used by this engine');
  }

  readOnly(key: string): boolean {
    return this.protected.has(key);
  }

  protect(key: string): void {
    this.protected.add(key);
  }

  private tell(change: DatabaseChange): void {
    for (const { key, prefix, listener } of this.trackers) {
      if (prefix ? change.key.startsWith(key) : change.key === key) listener(change);
    }
  }
}

/** The engine of one node, on simulated ports. */
export class FakeNode {
  readonly database = new FakeDatabase();
  readonly sent: DataView[] = [];
  readonly log: string[] = [];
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
    const line = (message: string) => void this.log.push(message);
    const logger: Logger = {
      error: line,
      warn: line,
      info: line,
      debug: line,
      trace: line,
      enabled: () => false,
    };
    const replicated = new ReplicatedMap(this.database);
    this.engine = new CmapEngine(cluster, this.database, logger, this.outbox, replicated);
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
