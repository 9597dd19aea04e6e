import { CsError, type Client, type Database, type DatabaseChange, type DatabaseValue } from '@coterie/sdk';
import { asText } from './file-text.js';
import { KeyCounts } from './key-counts.js';
import type { KeyMap } from './key-map.js';
import { isBelow, type ObjectTree, type TreeObject } from './object-tree.js';
import {
  CreatedEvent,
  DestroyedEvent,
  KeyChange,
  KeyEvent,
  ObjectsEvent,
  ROOT,
  ReloadEvent,
  ReloadPhase,
} from './objects-wire.js';
import { valueToBytes } from './value-bytes.js';

const RELOAD = 'config.reload_in_progress';

interface Tracker {
  readonly client: Client<{ readonly readsText: boolean }>;
  readonly object: TreeObject;
  readonly recursive: boolean;
  /** corosync 1.4 reports no value of a deleted key, and nothing below a destroyed object. */
  readonly asVersion14: boolean;
}

/** Notifies clients of changes to the objects that they track, and to the keys of those objects. */
export class ObjectTrackers {
  private readonly trackers = new Map<Client, Tracker[]>();
  private stop: (() => void) | undefined;
  /** The objects whose keys a client of this node is deleting together. */
  readonly destroying = new Set<TreeObject>();

  constructor(
    private readonly database: Database,
    private readonly map: KeyMap,
    private readonly tree: ObjectTree,
  ) {}

  of(client: Client): number {
    return this.trackers.get(client)?.length ?? 0;
  }

  /** Starts to track the database, until {@link end}. */
  begin(): void {
    if (this.stop !== undefined) return;
    this.tree.counts = new KeyCounts(this.map.keys(''));
    this.stop = this.map.track('', true, (change) => this.changed(change));
  }

  /** Stops tracking, because no client needs it any more. */
  end(): void {
    this.stop?.();
    this.stop = this.tree.counts = undefined;
  }

  add(tracker: Tracker): void {
    this.trackers.set(tracker.client, [...(this.trackers.get(tracker.client) ?? []), tracker]);
  }

  remove(client: Client): void {
    this.trackers.delete(client);
  }

  created(object: TreeObject): void {
    const parent = this.tree.parent(object);
    const event = { parent: parent.handle, object: object.handle, name: object.name };
    for (const { client } of this.concerned(parent))
      client.dispatch(ObjectsEvent.created, CreatedEvent, event);
  }

  destroyed(object: TreeObject): void {
    const parent = this.tree.parent(object);
    const event = { parent: parent.handle, name: object.name };
    for (const { client, asVersion14 } of this.concerned(parent)) {
      if (asVersion14 && this.isBeingDestroyed(parent)) continue;
      client.dispatch(ObjectsEvent.destroyed, DestroyedEvent, event);
    }
  }

  private changed(change: DatabaseChange): void {
    const { counts } = this.tree;
    const first = change.kind === 'add' ? (counts?.add(change.key) ?? []) : [];
    const last = change.kind === 'delete' ? (counts?.remove(change.key) ?? []) : [];
    if (this.trackers.size === 0) return;
    const { object, name } = this.tree.owner(change.key);
    for (const path of first) if (!this.tree.isCreated(path)) this.created(this.tree.at(path));
    this.notify(change, object, name);
    for (const path of last) {
      if (this.tree.isCreated(path)) break;
      const gone = this.tree.at(path);
      this.destroyed(gone);
      this.tree.forget(gone);
    }
    if (change.key === RELOAD) this.reload(change);
  }

  private notify({ kind, key, value, old }: DatabaseChange, object: TreeObject, keyName: string): void {
    const event = (shown: DatabaseValue | undefined) => ({
      change: KeyChange[kind],
      type: shown?.type ?? 0,
      parent: this.tree.parent(object).handle,
      object: object.handle,
      objectName: object.name,
      keyName,
      value: valueToBytes(shown),
    });
    for (const { client, asVersion14 } of this.concerned(object)) {
      if (asVersion14 && kind === 'delete' && this.isBeingDestroyed(object)) continue;
      const stored = asVersion14 ? value : (value ?? old);
      const shown = stored && client.state.readsText ? asText(key, stored) : stored;
      client.dispatch(ObjectsEvent.key, KeyEvent, event(shown));
    }
  }

  private isBeingDestroyed(object: TreeObject): boolean {
    return [...this.destroying].some(({ path }) => path === object.path || isBelow(path, object.path));
  }

  private reload({ value }: DatabaseChange): void {
    const failed = this.database.get('config.reload_status')?.value !== CsError.OK;
    const end = failed ? ReloadPhase.failed : ReloadPhase.end;
    const phase = value?.value === 1 ? ReloadPhase.start : end;
    for (const { client, object } of this.all()) {
      if (object.handle === ROOT) client.dispatch(ObjectsEvent.reload, ReloadEvent, { phase });
    }
  }

  /** Returns a copy, because an event can disconnect its client. */
  private all(): Tracker[] {
    return [...this.trackers.values()].flat();
  }

  /** The trackers of the object, and recursive trackers of the objects above it. */
  private concerned({ path }: TreeObject): Tracker[] {
    return this.all().filter(
      ({ object, recursive }) => object.path === path || (recursive && isBelow(object.path, path)),
    );
  }
}
