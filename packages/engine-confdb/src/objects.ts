import { isUint8Array } from 'node:util/types';
import {
  ConfigurationFile,
  CsError,
  Database,
  Refusals,
  Request,
  ServiceEngine,
  ValueType,
  inject,
  type Client,
  type DatabaseValue,
  type Engine,
  type Infer,
} from '@coterie/sdk';
import type { Change } from './change.js';
import { CLUSTER, MUST_BE_CURRENT } from './client-wire.js';
import { asText, fromText } from './file-text.js';
import { Configuration, type KeyMap } from './key-map.js';
import { RESPONSE_LIMITS } from './limits.js';
import { ObjectTrackers } from './object-trackers.js';
import { ObjectTree, type TreeObject } from './object-tree.js';
import * as lib from './objects-wire.js';
import { ObjectsRequest } from './objects-wire.js';
import { Replicated, type ReplicatedMap } from './replicated-map.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';

/** The maximum numbers of searches and trackers for each connection. */
const MAX_SEARCHES = 64;
const MAX_TRACKERS = 256;

/** A connection and its searches. Each search has a snapshot of the objects, the next one last. */
class Session {
  /** Whether the client wants the values of the file as text. */
  readsText = false;
  readonly searches = new Map<number, TreeObject[]>();
  private last = 0;

  start(found: TreeObject[]): number | undefined {
    if (this.searches.size >= MAX_SEARCHES) return undefined;
    this.searches.set(++this.last, found.reverse());
    return this.last;
  }
}

/**
 * The database as a tree of objects with keys, as in corosync 1.4 (services/confdb.c). As there, ACCESS is the answer
 * to all errors but one: with too many searches or trackers it is NO_RESOURCES.
 */
@ServiceEngine({ name: 'confdb', service: 70 })
export class ObjectsEngine implements Engine {
  readonly responseLimits = RESPONSE_LIMITS;
  private readonly map: KeyMap;
  private readonly tree: ObjectTree;
  private readonly trackers: ObjectTrackers;
  private clients = 0;

  constructor(
    @inject(Database) database: Database,
    @inject(Replicated) private readonly replicated: ReplicatedMap,
    @inject(ConfigurationFile, { optional: true }) private readonly file: ConfigurationFile | undefined,
    @inject(Refusals, { optional: true }) refusals?: Refusals,
  ) {
    this.map = new Configuration(database, replicated, refusals);
    this.tree = new ObjectTree(this.map);
    this.trackers = new ObjectTrackers(database, this.map, this.tree);
  }

  onConnect(client: Client<Session>): void {
    client.state = new Session();
    this.clients++;
    this.trackers.begin();
  }

  onDisconnect(client: Client<Session>): void {
    this.trackers.remove(client);
    if (--this.clients === 0) this.trackers.end();
  }

  @Request(ObjectsRequest.create, lib.NameIn)
  create({ object: parent, name }: Infer<typeof lib.NameIn>, client: Client<Session>): void {
    const above = this.tree.find(parent);
    const allowed = above && this.map.writable(this.tree.key(above, name) ?? '', client);
    const created = allowed ? this.tree.create(above, name) : undefined;
    if (!created) return client.respond(ObjectsRequest.create, CsError.ACCESS);
    this.trackers.created(created);
    client.respond(ObjectsRequest.create, CsError.OK, lib.ObjectHandle, { object: created.handle });
  }

  @Request(ObjectsRequest.destroy, lib.ObjectHandle)
  destroy({ object: handle }: Infer<typeof lib.ObjectHandle>, client: Client<Session>): void {
    const object = this.tree.find(handle);
    const keys = object ? this.tree.allKeys(object.path) : [];
    if (!object || handle === lib.ROOT || !keys.every((key) => this.map.writable(key, client))) {
      return client.respond(ObjectsRequest.destroy, CsError.ACCESS);
    }
    this.trackers.destroying.add(object);
    this.map.deleteAll(keys, (result) => {
      this.trackers.destroying.delete(object);
      if (result === CsError.OK && this.tree.forget(object)) this.trackers.destroyed(object);
      client.respond(ObjectsRequest.destroy, result);
    });
  }

  @Request(ObjectsRequest.search, lib.GuardedName, { readOnly: true })
  search({ object: parent, name, guard }: Infer<typeof lib.GuardedName>, client: Client<Session>): void {
    const above = this.tree.find(parent);
    if (!above) return client.respond(ObjectsRequest.search, CsError.ACCESS);
    // An old copy may lack the object `cluster` among the children of the root.
    if (this.mustWait(guard, above.path || name || CLUSTER))
      return client.respond(ObjectsRequest.search, CsError.TRY_AGAIN);
    const found = this.tree.children(above, name);
    const search = client.state.start(found);
    if (search === undefined) return client.respond(ObjectsRequest.search, CsError.NO_RESOURCES);
    client.respond(ObjectsRequest.search, CsError.OK, lib.Search, { search });
  }

  @Request(ObjectsRequest.next, lib.Search, { readOnly: true })
  next({ search }: Infer<typeof lib.Search>, client: Client<Session>): void {
    const objects = client.state.searches.get(search);
    let next = objects?.pop();
    while (next && !this.tree.find(next.handle)) next = objects?.pop();
    if (!next) return client.respond(ObjectsRequest.next, CsError.ACCESS);
    client.respond(ObjectsRequest.next, CsError.OK, lib.Found, { object: next.handle, name: next.name });
  }

  @Request(ObjectsRequest.endSearch, lib.Search, { readOnly: true })
  endSearch({ search }: Infer<typeof lib.Search>, client: Client<Session>): void {
    const ended = client.state.searches.delete(search);
    client.respond(ObjectsRequest.endSearch, ended ? CsError.OK : CsError.ACCESS);
  }

  @Request(ObjectsRequest.describe, lib.ObjectHandle, { readOnly: true })
  describe({ object: handle }: Infer<typeof lib.ObjectHandle>, client: Client<Session>): void {
    const object = this.tree.find(handle);
    if (!object) return client.respond(ObjectsRequest.describe, CsError.ACCESS);
    const described = { parent: this.tree.parent(object).handle, name: object.name };
    client.respond(ObjectsRequest.describe, CsError.OK, lib.Described, described);
  }

  @Request(ObjectsRequest.set, lib.SetIn)
  set({ object, name, type, replace, value: bytes }: Infer<typeof lib.SetIn>, client: Client<Session>): void {
    const key = this.keyOf(object, name);
    if (key === undefined) return client.respond(ObjectsRequest.set, CsError.ACCESS);
    const value = replace === 0 ? valueFromBytes(type, bytes) : this.replacement(client, key, bytes);
    this.change(client, ObjectsRequest.set, value && { kind: 'set', key, value });
  }

  @Request(ObjectsRequest.get, lib.GuardedName, { readOnly: true })
  get({ object, name, guard }: Infer<typeof lib.GuardedName>, client: Client<Session>): void {
    if (this.mustWait(guard, this.tree.find(object)?.path))
      return client.respond(ObjectsRequest.get, CsError.TRY_AGAIN);
    const stored = this.shown(client, object, name);
    if (!stored) return client.respond(ObjectsRequest.get, CsError.ACCESS);
    const answer = { type: stored.type, value: valueToBytes(stored) };
    client.respond(ObjectsRequest.get, CsError.OK, lib.Stored, answer);
  }

  @Request(ObjectsRequest.delete, lib.NameIn)
  delete({ object, name }: Infer<typeof lib.NameIn>, client: Client<Session>): void {
    const key = this.keyOf(object, name);
    this.change(client, ObjectsRequest.delete, key === undefined ? undefined : { kind: 'delete', key });
  }

  @Request(ObjectsRequest.adjust, lib.AdjustIn)
  adjust({ object, name, step }: Infer<typeof lib.AdjustIn>, client: Client<Session>): void {
    const key = this.keyOf(object, name);
    if (key === undefined || !this.map.writable(key, client))
      return client.respond(ObjectsRequest.adjust, CsError.ACCESS);
    const old = this.map.get(key);
    this.map.change(adjustment(key, old, step), (error, adjusted) => {
      // Another client has changed the key in the meantime.
      if (error === CsError.FAILED_OPERATION) return this.adjust({ object, name, step }, client);
      if (error !== CsError.OK) return client.respond(ObjectsRequest.adjust, shownError(error));
      const value = old && numberOf(adjusted ?? old);
      client.respond(ObjectsRequest.adjust, CsError.OK, lib.Adjusted, { value: value ?? 0 });
    });
  }

  @Request(ObjectsRequest.keyAt, lib.KeyAt, { readOnly: true })
  keyAt({ object: handle, position, guard }: Infer<typeof lib.KeyAt>, client: Client<Session>): void {
    const object = this.tree.find(handle);
    if (this.mustWait(guard, object?.path)) return client.respond(ObjectsRequest.keyAt, CsError.TRY_AGAIN);
    const name = object && this.tree.keys(object)[position];
    const stored = name === undefined ? undefined : this.shown(client, handle, name);
    if (name === undefined || !stored) return client.respond(ObjectsRequest.keyAt, CsError.ACCESS);
    const answer = { name, type: stored.type, value: valueToBytes(stored) };
    client.respond(ObjectsRequest.keyAt, CsError.OK, lib.KeyFound, answer);
  }

  @Request(ObjectsRequest.track, lib.TrackObject, { readOnly: true })
  track({ object: handle, recursive }: Infer<typeof lib.TrackObject>, client: Client<Session>): void {
    const object = this.tree.find(handle);
    if (!object) return client.respond(ObjectsRequest.track, CsError.ACCESS);
    if (this.trackers.of(client) >= MAX_TRACKERS) {
      return client.respond(ObjectsRequest.track, CsError.NO_RESOURCES);
    }
    this.trackers.add({
      client,
      object,
      recursive: (recursive & ~lib.TRACK_AS_1_4) !== 0,
      asVersion14: (recursive & lib.TRACK_AS_1_4) !== 0,
    });
    client.respond(ObjectsRequest.track, CsError.OK);
  }

  @Request(ObjectsRequest.endTracking, lib.Nothing, { readOnly: true })
  endTracking(_: unknown, client: Client<Session>): void {
    this.trackers.remove(client);
    client.respond(ObjectsRequest.endTracking, CsError.OK);
  }

  @Request(ObjectsRequest.reload, lib.Nothing)
  reload(_: unknown, client: Client<Session>): void {
    const answer = (errors: readonly string[]) => {
      const [text = ''] = errors;
      const error = errors.length > 0 ? CsError.ACCESS : CsError.OK;
      client.respond(ObjectsRequest.reload, error, lib.ReloadAnswer, Buffer.from(text.slice(0, 255)));
    };
    if (!this.file) return answer(['this daemon has no file']);
    this.file.reload().then(
      ({ errors }) => answer(errors),
      (error: unknown) => answer([String(error)]),
    );
  }

  @Request(ObjectsRequest.readText, lib.Nothing, { readOnly: true })
  readText(_: unknown, client: Client<Session>): void {
    client.state.readsText = true;
    client.respond(ObjectsRequest.readText, CsError.OK);
  }

  /**
   * Returns the new value of a key that keeps its type, or undefined if there is no such key or the bytes do not fit.
   */
  private replacement(client: Client<Session>, key: string, bytes: Uint8Array): DatabaseValue | undefined {
    const old = this.map.get(key);
    if (old === undefined) return undefined;
    return client.state.readsText ? fromText(key, old, bytes) : valueFromBytes(old.type, bytes);
  }

  /** Returns the value that this client may see, in the form that it wants. */
  private shown(client: Client<Session>, handle: bigint, name: string): DatabaseValue | undefined {
    const key = this.keyOf(handle, name);
    const stored = key === undefined ? undefined : this.map.visible(key, this.map.get(key), client);
    return stored && client.state.readsText ? asText(key!, stored) : stored;
  }

  /** Whether the client refuses old values, and other nodes may have changed the object at this path. */
  private mustWait(guard: Uint8Array, path = ''): boolean {
    return guard[0] === MUST_BE_CURRENT && `${path}.`.startsWith(CLUSTER) && !this.replicated.isCurrent;
  }

  private keyOf(handle: bigint, name: string): string | undefined {
    const object = this.tree.find(handle);
    return object && this.tree.key(object, name);
  }

  /** Makes a change if the client is allowed to. */
  private change(client: Client<Session>, id: number, change: Change | undefined): void {
    if (!change || !this.map.writable(change.key, client)) return client.respond(id, CsError.ACCESS);
    this.map.change(change, (error) => client.respond(id, shownError(error)));
  }
}

/** All errors become ACCESS, unless the client can try again later, or the outcome is unknown. */
function shownError(error: CsError): CsError {
  return error === CsError.OK || error === CsError.TRY_AGAIN || error === CsError.TIMEOUT
    ? error
    : CsError.ACCESS;
}

/**
 * corosync 1.4 treats a key without a type (see confdb_key_create) as an int if it has four bytes. This function turns
 * the adjustment into a change that all members understand, even if they do not know that rule.
 */
function adjustment(key: string, old: DatabaseValue | undefined, step: number): Change {
  if (old?.type !== ValueType.binary || old.value.length !== 4) return { kind: 'adjust', key, step };
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setInt32(0, numberOf(old) + step, true);
  return { kind: 'exchange', key, expected: old, value: { type: old.type, value: bytes } };
}

/** The lowest 32 bits of a number, unsigned. */
function numberOf({ value }: DatabaseValue): number {
  if (isUint8Array(value)) return new DataView(value.buffer, value.byteOffset).getUint32(0, true);
  return typeof value === 'string' ? 0 : Number(BigInt.asUintN(32, BigInt(value)));
}
