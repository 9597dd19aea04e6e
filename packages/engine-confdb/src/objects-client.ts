import { CsError, type Codec, type DatabaseValue, type Infer } from '@coterie/sdk';
import {
  Connections,
  checkDaemonOptions,
  retry,
  unless,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkArgument, checkOptions } from '@coterie/sdk/portable';
import { read, written } from './answers.js';
import { CURRENT, NO_GUARD } from './map-channel.js';
import * as lib from './objects-wire.js';
import { ObjectsEvent, ObjectsRequest, ROOT, type KeyChange, type ReloadPhase } from './objects-wire.js';

const OBJECTS = { service: 70, requests: ObjectsRequest, plugin: '@coterie/engine-confdb' };

export interface ObjectClientOptions extends DaemonOptions {
  /** If true, reads of the object `cluster` and its descendants accept old data, as with `ConfdbClient`. */
  readonly stale?: boolean;
}

export interface ObjectTrackOptions {
  /** If true, all descendants of the object are tracked too. */
  readonly recursive?: boolean;
  readonly signal?: AbortSignal;
}

/** A change to a key or to a direct child of a tracked object. */
export type ObjectChange =
  /** A key has changed. If it was deleted, `value` is its last value. */
  | {
      readonly kind: 'add' | 'modify' | 'delete';
      readonly object: ConfdbObject;
      readonly key: string;
      readonly value: DatabaseValue;
    }
  /** An object was created. `parent` is the handle of its parent. */
  | { readonly kind: 'created'; readonly parent: bigint; readonly object: ConfdbObject }
  /** An object was destroyed. `name` is the name that it had. */
  | { readonly kind: 'destroyed'; readonly parent: bigint; readonly name: string }
  /** This node is reloading its configuration. Only trackers of the root object receive this event. */
  | { readonly kind: 'reload'; readonly phase: keyof typeof ReloadPhase };

/**
 * A client that presents the daemon's database as a tree of objects with keys, like the confdb.h API of corosync 1.4.
 *
 * Methods can throw the errors of `Connection.call`. If the service refuses a request, they throw a ServiceError (from
 * `@coterie/sdk/client`) with one of these codes:
 * - ACCESS: the object or key does not exist, is read-only, or has an invalid name.
 * - NO_RESOURCES: the connection has reached its limit of 64 open searches.
 * - TRY_AGAIN: the node has no quorum, or the ring is changing. This occurs only for the object `cluster` and its
 *   descendants, and for a list of all children of the root. A read first waits for up to ten seconds.
 */
export class ObjectClient implements AsyncDisposable {
  readonly root: ConfdbObject;

  private constructor(private readonly session: Session) {
    this.root = new ConfdbObject(session, ROOT, '');
  }

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: ObjectClientOptions = {}): Promise<ObjectClient> {
    const { stale = false, signal, ...daemon } = checkDaemonOptions(options, ['stale']);
    const guard = checkArgument('stale', stale, 'flag') ? NO_GUARD : CURRENT;
    const connections = new Connections(daemon);
    return new ObjectClient({ connections, guard, connection: await connections.connect(OBJECTS, signal) });
  }

  /**
   * Reloads the configuration of this node only.
   * @throws ServiceError ACCESS if the file contains errors. Nothing has changed in that case.
   */
  async reload(): Promise<void> {
    await this.session.connection.call(ObjectsRequest.reload, lib.Nothing, undefined, lib.ReloadAnswer);
  }

  async close(): Promise<void> {
    await this.session.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A client's set of connections, and the connection that the client uses for requests. */
interface Session {
  readonly connections: Connections;
  readonly connection: Connection;
  readonly guard: Uint8Array;
}

/**
 * An object in the database tree. If the object no longer exists, its methods throw a ServiceError with the code
 * ACCESS, except for {@link get}, which returns undefined.
 */
export class ConfdbObject {
  /**
   * Do not call this constructor directly. Start from {@link ObjectClient.root}, and use the methods of its objects.
   */
  constructor(
    private readonly session: Session,
    /** The object's handle. It is the same for all clients of this daemon, and is never reused for another object. */
    readonly handle: bigint,
    /** The object's name, which is empty for the root. Several children of one parent may have the same name. */
    readonly name: string,
  ) {}

  /** Returns the parent object. The root is its own parent. */
  async parent(): Promise<ConfdbObject> {
    const { parent } = await this.describe(this.handle);
    return this.at(parent, (await this.describe(parent)).name);
  }

  /** Creates a child object, even if other children already have the same name. */
  async create(name: string): Promise<ConfdbObject> {
    const request = { object: this.handle, name };
    const { object } = await this.call(ObjectsRequest.create, lib.NameIn, request, lib.ObjectHandle);
    return this.at(object, name);
  }

  /**
   * Deletes this object with all its keys and descendants. If any of them is read-only, the method deletes nothing and
   * throws a ServiceError with the code ACCESS.
   */
  async destroy(): Promise<void> {
    await this.call(ObjectsRequest.destroy, lib.ObjectHandle, { object: this.handle }, lib.Nothing);
  }

  /** Yields the direct children that have this name, in numerical order. */
  find(name: string): AsyncGenerator<ConfdbObject, void> {
    return this.search(name);
  }

  /**
   * Yields the direct children that exist when the loop starts, ordered by name and then by number. Objects that are
   * deleted during the loop are skipped.
   */
  objects(): AsyncGenerator<ConfdbObject, void> {
    return this.search('');
  }

  /**
   * Yields the keys of this object and their values, ordered by name. If keys are added or deleted during the loop,
   * some keys may be missed or yielded twice.
   */
  async *keys(): AsyncGenerator<{ readonly name: string; readonly value: DatabaseValue }, void> {
    for (let position = 0; ; position++) {
      const request = { object: this.handle, position };
      const found = await undefinedAtEnd(this.ask(ObjectsRequest.keyAt, lib.KeyAt, request, lib.KeyFound));
      if (!found) return;
      yield { name: found.name, value: read(found.type, found.value, found.name) };
    }
  }

  /** Returns the value of a key, or undefined if the key or the object does not exist. */
  async get(key: string): Promise<DatabaseValue | undefined> {
    const request = { object: this.handle, name: key };
    const stored = await undefinedAtEnd(this.ask(ObjectsRequest.get, lib.GuardedName, request, lib.Stored));
    return stored && read(stored.type, stored.value, key);
  }

  async set(key: string, value: DatabaseValue): Promise<void> {
    const stored = { value: written(value, `the value of ${key}`), type: value.type, replace: 0 };
    await this.call(
      ObjectsRequest.set,
      lib.SetIn,
      { object: this.handle, name: key, ...stored },
      lib.Nothing,
    );
  }

  async delete(key: string): Promise<void> {
    await this.call(ObjectsRequest.delete, lib.NameIn, { object: this.handle, name: key }, lib.Nothing);
  }

  /** Adds one to an integer, and returns the lowest 32 bits of the result. */
  increment(key: string): Promise<number> {
    return this.adjust(key, 1);
  }

  /** Subtracts one from an integer, and returns the lowest 32 bits of the result. */
  decrement(key: string): Promise<number> {
    return this.adjust(key, -1);
  }

  /**
   * Yields changes to this object's keys and to its direct children, until you leave the loop or close the client. Each
   * loop uses its own connection.
   */
  async track(options: ObjectTrackOptions = {}): Promise<AsyncGenerator<ObjectChange, void>> {
    const { recursive, signal } = checkOptions(options, { recursive: 'flag', signal: 'signal' });
    const own = new Connections(this.session.connections);
    try {
      const connection = await own.connect(OBJECTS, signal);
      const changes = this.collect(connection, signal);
      const request = { object: this.handle, recursive: recursive ? 1 : 0 };
      await connection.call(ObjectsRequest.track, lib.TrackObject, request, lib.Nothing);
      return own.loop(made(changes));
    } catch (error) {
      await own.close();
      throw error;
    }
  }

  /** Converts each event when it is read. If the daemon has sent an invalid one, the reader gets the error. */
  private collect(
    connection: Connection,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<() => ObjectChange, undefined> {
    return connection.collect<() => ObjectChange>(
      (push) => [
        connection.on(ObjectsEvent.key, lib.KeyEvent, (event) => push(() => this.keyChange(event))),
        connection.on(ObjectsEvent.created, lib.CreatedEvent, ({ parent, object, name }) =>
          push(() => ({ kind: 'created', parent, object: this.at(object, name) })),
        ),
        connection.on(ObjectsEvent.destroyed, lib.DestroyedEvent, ({ parent, name }) =>
          push(() => ({ kind: 'destroyed', parent, name })),
        ),
        connection.on(ObjectsEvent.reload, lib.ReloadEvent, ({ phase }) =>
          push(() => ({ kind: 'reload', phase: phases[phase] ?? 'failed' })),
        ),
      ],
      signal ? { signal } : {},
    );
  }

  private keyChange(event: Infer<typeof lib.KeyEvent>): ObjectChange {
    return {
      kind: kinds[event.change] ?? 'modify',
      object: this.at(event.object, event.objectName),
      key: event.keyName,
      value: read(event.type, event.value, event.keyName),
    };
  }

  private async *search(name: string): AsyncGenerator<ConfdbObject, void> {
    const request = { object: this.handle, name };
    const search = await this.ask(ObjectsRequest.search, lib.GuardedName, request, lib.Search);
    try {
      for (;;) {
        const found = await undefinedAtEnd(this.call(ObjectsRequest.next, lib.Search, search, lib.Found));
        if (!found) return;
        yield this.at(found.object, found.name);
      }
    } finally {
      // If the connection is lost, the search has ended with it.
      await this.call(ObjectsRequest.endSearch, lib.Search, search, lib.Nothing).catch(() => undefined);
    }
  }

  private async adjust(key: string, step: number): Promise<number> {
    const request = { object: this.handle, name: key, step };
    return (await this.call(ObjectsRequest.adjust, lib.AdjustIn, request, lib.Adjusted)).value;
  }

  private describe(object: bigint): Promise<Infer<typeof lib.Described>> {
    return this.call(ObjectsRequest.describe, lib.ObjectHandle, { object }, lib.Described);
  }

  private at(handle: bigint, name: string): ConfdbObject {
    return new ConfdbObject(this.session, handle, name);
  }

  /** Waits while other nodes may have a later cluster map, if the read concerns that map. */
  private ask<Q, A>(
    id: number,
    codec: Codec<NoInfer<Q> & { guard: Uint8Array }>,
    request: Q,
    answer: Codec<A>,
  ): Promise<A> {
    return retry(() => this.call(id, codec, { ...request, guard: this.session.guard }, answer));
  }

  private call<Q, A>(id: number, codec: Codec<Q>, request: Q, answer: Codec<A>): Promise<A> {
    return this.session.connection.call(id, codec, request, answer);
  }
}

const kinds = ['add', 'modify', 'delete'] as const satisfies readonly (keyof typeof KeyChange)[];
const phases = ['start', 'end', 'failed'] as const satisfies readonly (keyof typeof ReloadPhase)[];

/** Returns undefined for ACCESS, which is also the answer at the end of a search. */
function undefinedAtEnd<T>(answer: Promise<T>): Promise<T | undefined> {
  return unless(undefined, [CsError.ACCESS], answer);
}

async function* made<T>(makers: AsyncIterable<() => T>): AsyncGenerator<T, void> {
  for await (const make of makers) yield make();
}
