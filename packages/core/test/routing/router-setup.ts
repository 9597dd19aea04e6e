import assert from 'node:assert/strict';
import { ConnectionKeys, CounterRegistry, MemoryDatabase, RefusalRegistry } from '@coterie/observe';
import { type DatabaseValue, type Peer } from '@coterie/contract';
import { engineIdentity } from '@coterie/contract/host';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { LocalClientRouter } from '../../dist/routing/client-router.js';
import { ClusterState } from '../../dist/engines/cluster-state.js';
import { Guard } from '../../dist/engines/guard.js';
import { HandlerWatch } from '../../dist/engines/handler-watch.js';
import { Participation } from '../../dist/engines/participation.js';
import { CounterEngine } from './counter-engine.js';
import { FakeConnection } from './fake-connection.js';

/** A client router with the counter engine. */
export class Setup {
  readonly state = new ClusterState(1, undefined, (error) => assert.fail(String(error)));
  readonly database = new Map<string, DatabaseValue>();
  readonly engine = new CounterEngine();
  readonly failures = { value: 0 };
  readonly suspected: string[] = [];
  readonly participation = new Participation();
  readonly keys = new MemoryDatabase((error) => assert.fail(String(error)));
  readonly connections = new ConnectionKeys(this.keys, (pid) => `program ${pid}`);
  readonly log = new RecordedLog();
  readonly time = new ManualTime();
  readonly counters = new CounterRegistry();
  /** Bytes that the send queue has room for. */
  room = Infinity;
  readonly router = new LocalClientRouter({
    state: this.state,
    room: (bytes) => bytes <= this.room,
    sent: () => this.engine.sent,
    database: this.database,
    connections: this.connections,
    uid: 1000,
    clock: this.time,
    timers: this.time,
    watch: new HandlerWatch(this.time, () => Infinity),
    log: this.log,
    refusals: new RefusalRegistry({
      database: this.keys,
      counters: this.counters,
      clock: this.time,
      timers: this.time,
      logs: () => new RecordedLog(),
    }),
  });
  readonly clients;

  constructor() {
    this.state.open = true;
    this.clients = this.add(this.engine);
  }

  add(engine: object) {
    const identity = engineIdentity(engine.constructor as new () => object);
    assert.ok(identity);
    const clients = this.router.clients(identity);
    this.router.add({
      identity,
      engine,
      guard: new Guard(this.log, this.failures, { value: 0 }, (where) => this.suspected.push(where)),
      participation: this.participation,
      policy: 'continue',
      followers: [],
    });
    return clients;
  }

  connect(peer?: Peer): { connection: FakeConnection; handle: number } {
    const connection = new FakeConnection(peer);
    const before = this.engine.connected.length;
    const answer = this.router.accept(1027, connection);
    assert.ok('handle' in answer, JSON.stringify(answer));
    assert.equal(this.engine.connected.length, before, 'the engine hears of a client once that was let in');
    this.router.opened(answer.handle);
    return { connection, handle: answer.handle };
  }

  request(handle: number, bytes: Buffer): 'taken' | 'busy' {
    const memory = Buffer.concat([Buffer.alloc(3, 0xee), bytes, Buffer.alloc(9, 0xee)]);
    return this.router.request(
      handle,
      new DataView(memory.buffer, memory.byteOffset, memory.length),
      3,
      bytes.length,
    );
  }
}

export function frame(id: number, value: number, size = 20): Buffer {
  const bytes = Buffer.alloc(20);
  bytes.writeInt32LE(id, 0);
  bytes.writeInt32LE(size, 8);
  bytes.writeUInt32LE(value, 16);
  return bytes;
}
