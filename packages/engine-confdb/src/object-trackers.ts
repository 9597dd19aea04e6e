import { CsError, type Client, type Database, type DatabaseChange, type DatabaseValue } from '@coterie/sdk';
import { asText } from './file-text.js';
import type { KeyMap } from './key-map.js';
import { isBelow, ownerOf } from './object-paths.js';
import type { ObjectTree, TreeObject } from './object-tree.js';
import {
  CreatedEvent,
  DestroyedEvent,
  KeyChange,
  KeyEvent,
  ObjectsEvent,
  ReloadEvent,
  ReloadPhase,
} from './objects-wire.js';
import { SetMap } from './set-map.js';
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
  private readonly byPath = new SetMap<Tracker>();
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
    this.tree.buildIndex();
    this.stop = this.map.track('', true, (change) => this.changed(change));
  }

  /** Stops tracking, because no client needs it any more. */
  end(): void {
    this.stop?.();
    this.stop = undefined;
    this.tree.dropIndex();
  }

  add(tracker: Tracker): void {
    this.trackers.set(tracker.client, [...(this.trackers.get(tracker.client) ?? []), tracker]);
    this.byPath.add(tracker.object.path, tracker);
  }

  remove(client: Client): void {
    for (const tracker of this.trackers.get(client) ?? []) this.byPath.delete(tracker.object.path, tracker);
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
    const paths = this.tree.changed(change);
    const [first, last] = change.kind === 'add' ? [paths, []] : [[], paths];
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
      const stored = this.map.visible(key, asVersion14 ? value : (value ?? old), client);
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
    for (const { client } of [...this.byPath.get('')])
      client.dispatch(ObjectsEvent.reload, ReloadEvent, { phase });
  }

  /**
   * The trackers of the object, and recursive trackers of the objects above it. Returns a copy, because an event can
   * disconnect its client.
   */
  private concerned({ path }: TreeObject): Tracker[] {
    const found = [...this.byPath.get(path)];
    for (let above = path; above !== '';) {
      above = ownerOf(above);
      for (const tracker of this.byPath.get(above))
        if (tracker.recursive && isBelow(above, path)) found.push(tracker);
    }
    return found;
  }
}
