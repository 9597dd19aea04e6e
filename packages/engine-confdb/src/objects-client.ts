import { CsError, type Codec, type DatabaseValue, type Infer } from '@coterie/sdk';
import {
  Connections,
  checkDaemonOptions,
  unless,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkOptions } from '@coterie/sdk/portable';
import { read, written } from './answers.js';
import * as lib from './objects-wire.js';
import { ObjectsEvent, ObjectsRequest, ROOT, type KeyChange, type ReloadPhase } from './objects-wire.js';

const OBJECTS = { service: 70, requests: ObjectsRequest, plugin: '@coterie/engine-confdb' };

export type ObjectClientOptions = DaemonOptions;

export interface ObjectTrackOptions {
  /** Tracks all objects below this one too. */
  readonly recursive?: boolean;
  readonly signal?: AbortSignal;
}

/** A change of a key of a tracked object, or of a direct child of one. */
export type ObjectChange =
  /** A key has changed. If it was deleted, `value` is its last value. */
  | {
      readonly kind: 'add' | 'modify' | 'delete';
      readonly object: ConfdbObject;
      readonly key: string;
      readonly value: DatabaseValue;
    }
  /** `parent` is the handle of the object above. */
  | { readonly kind: 'created'; readonly parent: bigint; readonly object: ConfdbObject }
  /** `name` is that of the destroyed object. */
  | { readonly kind: 'destroyed'; readonly parent: bigint; readonly name: string }
  /** This node reloads its configuration. Only trackers of the root get this event. */
  | { readonly kind: 'reload'; readonly phase: keyof typeof ReloadPhase };

/**
 * The daemon's database as a tree of objects with keys, as programs for confdb.h of corosync 1.4 see it. Methods throw
 * a ServiceError (of '@coterie/sdk/client') with the answer of the service. ACCESS: the object or key does not exist,
 * is read-only, or has an invalid name. NO_RESOURCES: the connection has too many searches (64). TRY_AGAIN, only below
 * the object `cluster`: the node is not quorate or the ring is changing. They also throw the errors of
 * `Connection.call`.
 */
export class ObjectClient implements AsyncDisposable {
  readonly root: ConfdbObject;

  private constructor(private readonly session: Session) {
    this.root = new ConfdbObject(session, ROOT, '');
  }

  /** @throws CoterieError COTERIE_E_CLIENT_*, as `connect` of the SDK */
  static async connect(options: ObjectClientOptions = {}): Promise<ObjectClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new ObjectClient({ connections, connection: await connections.connect(OBJECTS, signal) });
  }

  /** Reloads the configuration of this node only. ACCESS means that the file has errors and nothing has changed. */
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

/** A client's connections, and the one that it uses for requests. */
interface Session {
  readonly connections: Connections;
  readonly connection: Connection;
}

/** An object of the tree. If it no longer exists, all its methods throw ACCESS. */
export class ConfdbObject {
  /** Use {@link ObjectClient.root} and the methods of objects instead. */
  constructor(
    private readonly session: Session,
    /** The handle. All clients of this daemon use the same one, and it is never given to another object. */
    readonly handle: bigint,
    /** The name; empty for the root. Other children of the same parent may have the same name. */
    readonly name: string,
  ) {}

  /** Returns the parent object. The root is its own parent. */
  async parent(): Promise<ConfdbObject> {
    const { parent } = await this.describe(this.handle);
    return this.at(parent, (await this.describe(parent)).name);
  }

  /** Creates an object below this one, even if there are others with this name. */
  async create(name: string): Promise<ConfdbObject> {
    const request = { object: this.handle, name };
    const { object } = await this.call(ObjectsRequest.create, lib.NameIn, request, lib.ObjectHandle);
    return this.at(object, name);
  }

  /**
   * Deletes the object with all keys and objects below it. If one of them is read-only, it throws ACCESS and deletes
   * nothing.
   */
  async destroy(): Promise<void> {
    await this.call(ObjectsRequest.destroy, lib.ObjectHandle, { object: this.handle }, lib.Nothing);
  }

  /** The direct children with this name, in the order of their numbers. */
  find(name: string): AsyncGenerator<ConfdbObject, void> {
    return this.search(name);
  }

  /**
   * The direct children by name and number, as they are at the start. Objects that are deleted during the loop are left
   * out.
   */
  objects(): AsyncGenerator<ConfdbObject, void> {
    return this.search('');
  }

  /**
   * The keys of this object, by name. If keys are added or deleted during the loop, it may miss some keys or yield them
   * twice.
   */
  async *keys(): AsyncGenerator<{ readonly name: string; readonly value: DatabaseValue }, void> {
    for (let position = 0; ; position++) {
      const request = { object: this.handle, position };
      const found = await undefinedAtEnd(this.call(ObjectsRequest.keyAt, lib.KeyAt, request, lib.KeyFound));
      if (!found) return;
      yield { name: found.name, value: read(found.type, found.value, found.name) };
    }
  }

  /** Returns the value of a key; undefined if the key or the object does not exist. */
  async get(key: string): Promise<DatabaseValue | undefined> {
    const request = { object: this.handle, name: key };
    const stored = await undefinedAtEnd(this.call(ObjectsRequest.get, lib.NameIn, request, lib.Stored));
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
   * Yields changes of this object's keys and of its direct children, until the loop ends or the client is closed. The
   * loop has a connection of its own.
   */
  async track(options: ObjectTrackOptions = {}): Promise<AsyncGenerator<ObjectChange, void>> {
    const { recursive, signal } = checkOptions(options, { recursive: 'flag' }, false, []);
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
    const search = await this.call(ObjectsRequest.search, lib.NameIn, request, lib.Search);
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
