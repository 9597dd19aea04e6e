import {
  Cluster,
  CsError,
  Database,
  Delivery,
  Logger,
  Outbox,
  Refusals,
  Request,
  ServiceEngine,
  inject,
  type Client,
  type DatabaseChange,
  type Engine,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import type { Change } from './change.js';
import * as lib from './client-wire.js';
import {
  CHANGE_EVENT,
  EXCHANGE_RESPONSE,
  MapNumber,
  MapRequest,
  SELECT_MAP_RESPONSE,
  TrackFlag,
} from './client-wire.js';
import { ConfigVersion } from './config-version.js';
import { ClusterPart, Configuration, Statistics, type KeyMap } from './key-map.js';
import { RESPONSE_LIMITS } from './limits.js';
import { Replicated, type ReplicatedMap } from './replicated-map.js';
import { Session } from './session.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';
import { ANNOUNCE, Announcement } from './wire.js';

const ALL_FLAGS = TrackFlag.add | TrackFlag.delete | TrackFlag.modify | TrackFlag.prefix;

/**
 * Gives clients access to the node's database. It also compares this node's configuration version with the versions of
 * the other ring members (cmap.c).
 */
@ServiceEngine({ name: 'cmap', service: 0 })
export class CmapEngine implements Engine {
  readonly responseLimits = RESPONSE_LIMITS;
  readonly sync: ConfigVersion;
  /** The maps that a client can select, indexed by {@link MapNumber}. */
  private readonly maps: readonly KeyMap[];

  constructor(
    @inject(Cluster) cluster: Cluster,
    @inject(Database) database: Database,
    @inject(Logger) logger: Logger,
    @inject(Outbox) outbox: Outbox,
    @inject(Replicated) private readonly replicated: ReplicatedMap,
    @inject(Refusals, { optional: true }) refusals?: Refusals,
  ) {
    this.sync = new ConfigVersion(cluster, database, logger, outbox);
    this.maps = [
      new Configuration(database, replicated, refusals),
      new Statistics(database),
      new ClusterPart(database, replicated, refusals),
    ];
  }

  start(): void {
    this.sync.start();
  }

  onConnect(client: Client<Session>): void {
    client.state = new Session(this.maps[MapNumber.icmap] as KeyMap);
  }

  onDisconnect(client: Client<Session>): void {
    client.state.close();
  }

  @Delivery(ANNOUNCE, Announcement)
  onAnnouncement(announcement: Infer<typeof Announcement>, from: NodeId): void {
    this.sync.receive(announcement, from);
  }

  @Request(MapRequest.set, lib.Set)
  set({ key, type, value: bytes }: Infer<typeof lib.Set>, client: Client<Session>): void {
    const value = valueFromBytes(type, bytes);
    change(client, MapRequest.set, key, value && { kind: 'set', key, value });
  }

  @Request(MapRequest.delete, lib.Key)
  delete({ key }: Infer<typeof lib.Key>, client: Client<Session>): void {
    change(client, MapRequest.delete, key, { kind: 'delete', key });
  }

  /**
   * Sets or deletes a key, but only if its current value is the value that the client expects (compare-and-swap). This
   * request does not exist in corosync.
   */
  @Request(MapRequest.exchange, lib.Exchange)
  exchange({ key, ...request }: Infer<typeof lib.Exchange>, client: Client<Session>): void {
    const value = valueFromBytes(request.type, request.value);
    const expected = valueFromBytes(request.expectedType, request.expected);
    const valid = (request.type === 0 || value) && (request.expectedType === 0 || expected);
    change(client, EXCHANGE_RESPONSE, key, valid ? { kind: 'exchange', key, expected, value } : undefined);
  }

  @Request(MapRequest.get, lib.GuardedGet, { readOnly: true, essential: true, unmonitoredIf: isReadiness })
  get({ key, length: room, guard }: Infer<typeof lib.GuardedGet>, client: Client<Session>): void {
    if (guard[0] === lib.MUST_BE_CURRENT && !this.replicated.isCurrent)
      return client.respond(MapRequest.get, CsError.TRY_AGAIN);
    const { map } = client.state;
    const stored = map.visible(key, map.get(key), client);
    if (!stored) return client.respond(MapRequest.get, CsError.NOT_EXIST);
    const bytes = valueToBytes(stored);
    if (room > 0 && room < bytes.length) return client.respond(MapRequest.get, CsError.INVALID_PARAM);
    const value = room > 0 ? bytes : bytes.subarray(0, 0);
    const answer = { length: bytes.length, type: stored.type, value };
    client.respond(MapRequest.get, CsError.OK, lib.Value, answer);
  }

  @Request(MapRequest.adjust, lib.Adjust)
  adjust({ key, step }: Infer<typeof lib.Adjust>, client: Client<Session>): void {
    change(client, MapRequest.adjust, key, { kind: 'adjust', key, step });
  }

  @Request(MapRequest.iterate, lib.Key, { readOnly: true, essential: true })
  iterate({ key: prefix }: Infer<typeof lib.Key>, client: Client<Session>): void {
    const handle = client.state.iterate(prefix);
    if (handle === undefined) return client.respond(MapRequest.iterate, CsError.NO_RESOURCES);
    client.respond(MapRequest.iterate, CsError.OK, lib.Handle, { handle });
  }

  @Request(MapRequest.next, lib.Handle, { readOnly: true, essential: true })
  next({ handle }: Infer<typeof lib.Handle>, client: Client<Session>): void {
    const session = client.state;
    const key = session.next(handle);
    if (key === undefined) return client.respond(MapRequest.next, CsError.BAD_HANDLE);
    const value = key === null ? undefined : session.map.visible(key, session.map.get(key), client);
    if (key === null || !value) return client.respond(MapRequest.next, CsError.NO_SECTIONS);
    const item = { key, length: valueToBytes(value).length, type: value.type };
    client.respond(MapRequest.next, CsError.OK, lib.Item, item);
  }

  @Request(MapRequest.endIteration, lib.Handle, { readOnly: true, essential: true })
  endIteration({ handle }: Infer<typeof lib.Handle>, client: Client<Session>): void {
    const known = client.state.endIteration(handle);
    client.respond(MapRequest.endIteration, known ? CsError.OK : CsError.BAD_HANDLE);
  }

  /** Starts to track changes to a key or a prefix. An empty key stands for all keys. */
  @Request(MapRequest.track, lib.Track, { readOnly: true, essential: true, unmonitoredIf: isReadiness })
  track({ key, flags, handle: clientHandle }: Infer<typeof lib.Track>, client: Client<Session>): void {
    if ((flags & ~ALL_FLAGS) !== 0) return client.respond(MapRequest.track, CsError.INVALID_PARAM);
    const session = client.state;
    const prefix = (flags & TrackFlag.prefix) !== 0;
    if (!session.map.trackable(flags)) return client.respond(MapRequest.track, CsError.NOT_SUPPORTED);
    const handle = session.track(clientHandle, () =>
      session.map.track(key, prefix, (change) => notify(client, clientHandle, flags, change)),
    );
    if (handle === undefined) return client.respond(MapRequest.track, CsError.NO_RESOURCES);
    client.respond(MapRequest.track, CsError.OK, lib.Handle, { handle });
  }

  @Request(MapRequest.endTracking, lib.Handle, { readOnly: true, essential: true })
  endTracking({ handle }: Infer<typeof lib.Handle>, client: Client<Session>): void {
    const clientHandle = client.state.endTracking(handle);
    if (clientHandle === undefined) return client.respond(MapRequest.endTracking, CsError.BAD_HANDLE);
    client.respond(MapRequest.endTracking, CsError.OK, lib.ClientHandle, { handle: clientHandle });
  }

  /** Selects the map that later requests use. Fails with BUSY while the client has open iterators or trackers. */
  @Request(MapRequest.selectMap, lib.SelectMap, { readOnly: true, essential: true })
  selectMap({ map }: Infer<typeof lib.SelectMap>, client: Client<Session>): void {
    const session = client.state;
    if (!session.idle) return client.respond(SELECT_MAP_RESPONSE, CsError.BUSY);
    const selected = this.maps[map];
    if (selected === undefined) return client.respond(SELECT_MAP_RESPONSE, CsError.NOT_EXIST);
    session.map = selected;
    client.respond(SELECT_MAP_RESPONSE, CsError.OK);
  }
}

/**
 * Makes a change and responds with the result. `wanted` is undefined if the client sent an invalid value. As in cmap.c,
 * the error for a read-only key takes precedence over the error for an invalid value.
 */
function change(client: Client<Session>, response: number, key: string, wanted: Change | undefined): void {
  const { map } = client.state;
  if (!map.writable(key, client)) return client.respond(response, CsError.ACCESS);
  if (wanted === undefined) return client.respond(response, CsError.INVALID_PARAM);
  map.change(wanted, (error) => client.respond(response, error));
}

function notify(client: Client<Session>, handle: bigint, flags: number, change: DatabaseChange): void {
  const event = TrackFlag[change.kind];
  if ((flags & event) === 0) return;
  const { key } = change;
  const [old, value] = [change.old, change.value].map((each) => client.state.map.visible(key, each, client));
  client.dispatch(CHANGE_EVENT, lib.Change, {
    handle,
    key,
    event,
    newType: value?.type ?? 0,
    oldType: old?.type ?? 0,
    newValue: valueToBytes(value),
    oldValue: valueToBytes(old),
  });
}

/**
 * Returns whether a member tracks this key to tell its program when the node is ready. Requests for such keys bypass
 * the call hooks, so that a hook cannot prevent the program from becoming ready.
 */
function isReadiness({ key }: Infer<typeof lib.Key>): boolean {
  return key.startsWith('runtime.state.');
}
