import type { DatabaseChange } from '@coterie/sdk';
import { KeyCounts } from './key-counts.js';
import type { KeyMap } from './key-map.js';
import { NUMBER, addChild, isNumbered, ownerOf, placeOf, sortByNumber } from './object-paths.js';
import { ROOT } from './objects-wire.js';
import { SetMap } from './set-map.js';

const NAME = /^[A-Za-z0-9_\-/:]+$/;
/** The maximum number of objects without keys. */
const MAX_CREATED = 4096;
/** The handles of deleted objects are forgotten when there are so many handles, and twice as many as after the last time. */
const MIN_SWEPT_HANDLES = 16_384;

/** An object. Its keys begin with its path and a full stop. */
export interface TreeObject {
  readonly handle: bigint;
  /** The path as in the keys, with the object's number if it has one; empty for the root. */
  readonly path: string;
  /** The last part of the path, without the number. */
  readonly name: string;
  /** The path of the object above. */
  readonly parent: string;
}

/** What spares a search of the keys for each request. */
interface Index {
  readonly counts: KeyCounts;
  /** The names of the keys of the objects that clients have listed, by path. */
  readonly names: Map<string, readonly string[]>;
  /** For a path without its number: all lower numbers are taken. */
  readonly nextNumbers: Map<string, number>;
}

/**
 * The keys of the database as a tree of objects. `totem.token` is the key `token` of the object `totem`. A number in
 * the middle distinguishes objects of the same name: `nodelist.node.0.nodeid` is the key `nodeid` of an object `node`
 * in `nodelist`. An object exists while there is a key below it. An object that a client has created exists until it is
 * destroyed.
 */
export class ObjectTree {
  /** The objects to which a client may have a handle. */
  private readonly byPath = new Map<string, TreeObject>();
  private readonly byHandle = new Map<bigint, TreeObject>();
  /** The same objects by the path of their parent, which has a handle too. */
  private readonly byParent = new SetMap<TreeObject>();
  private readonly created = new Set<string>();
  /** Counts each created object as one key of its own. */
  private readonly createdCounts = new KeyCounts([]);
  /** The objects in {@link createdCounts}, by the path of their parent. */
  private readonly createdChildren = new SetMap<string>();
  private lastHandle = 0n;
  private sweepAt = MIN_SWEPT_HANDLES;
  private index: Index | undefined;

  constructor(private readonly database: Pick<KeyMap, 'keys'>) {
    const root: TreeObject = { handle: ROOT, path: '', name: '', parent: '' };
    this.byPath.set('', root);
    this.byHandle.set(ROOT, root);
  }

  /** Indexes the keys. Until {@link dropIndex}, the caller must report each change to {@link changed}. */
  buildIndex(): void {
    this.index = { counts: new KeyCounts(this.database.keys('')), names: new Map(), nextNumbers: new Map() };
  }

  dropIndex(): void {
    this.index = undefined;
  }

  /** Returns the objects whose first key was added, or whose last key was deleted. */
  changed({ kind, key }: DatabaseChange): string[] {
    const { index } = this;
    if (index === undefined || kind === 'modify') return [];
    index.names.delete(ownerOf(key));
    if (kind === 'add') return index.counts.add(key);
    const emptied = index.counts.remove(key);
    for (const path of emptied) this.freeNumber(path);
    return emptied;
  }

  /** The object with this handle; undefined if it does not exist, or no longer. */
  find(handle: bigint): TreeObject | undefined {
    const object = this.byHandle.get(handle);
    return object !== undefined && this.exists(object.path) ? object : undefined;
  }

  parent(object: TreeObject): TreeObject {
    return this.at(object.parent);
  }

  /** The direct children of an object that have this name, or all, in the order of their names and numbers. */
  children({ path }: TreeObject, name = ''): TreeObject[] {
    const prefix = path === '' ? '' : `${path}.`;
    const paths = new Set<string>();
    for (const key of this.database.keys(name === '' ? prefix : `${prefix}${name}.`))
      if (path === '' || !isNumbered(path, key)) addChild(paths, prefix.length, ownerOf(key));
    for (const child of this.createdChildren.get(path)) paths.add(child);
    const named = [...paths].filter((child) => name === '' || placeOf(child).name === name);
    return sortByNumber(named).map((child) => this.at(child));
  }

  /** The names of the object's own keys, in ascending order. */
  keys({ path }: TreeObject): readonly string[] {
    const from = path === '' ? 0 : path.length + 1;
    const names =
      this.index?.names.get(path) ??
      this.allKeys(path)
        .map((key) => key.slice(from))
        .filter((name) => !name.includes('.'));
    if (names.length > 0) this.index?.names.set(path, names);
    return names;
  }

  /** The full names of the keys of an object and of all objects below it. */
  allKeys(path: string): string[] {
    if (path === '') return this.database.keys('');
    return this.database.keys(`${path}.`).filter((key) => !isNumbered(path, key));
  }

  /** The full name of a key; undefined if `name` contains characters that a part of a key cannot have. */
  key({ path }: TreeObject, name: string): string | undefined {
    if (!NAME.test(name)) return undefined;
    return path === '' ? name : `${path}.${name}`;
  }

  /**
   * Creates an object. The first one of a name has no number. Returns undefined if the name is invalid or too long, or
   * if there are too many created objects.
   */
  create(parent: TreeObject, name: string): TreeObject | undefined {
    const path = this.key(parent, name);
    if (path === undefined || NUMBER.test(name) || this.created.size >= MAX_CREATED) return undefined;
    let free = path;
    let number = this.index?.nextNumbers.get(path) ?? 0;
    while (this.exists(free)) free = `${path}.${number++}`;
    // This leaves room for a key with a name of one character.
    if (free.length > 253) return undefined;
    if (number > 0) this.index?.nextNumbers.set(path, number);
    this.created.add(free);
    for (const each of this.createdCounts.add(`${free}.`))
      this.createdChildren.add(placeOf(each).parent, each);
    return this.at(free);
  }

  /**
   * Forgets that the object and those below it were created. The caller deletes its keys. Returns false if it had not
   * been created.
   */
  forget({ path }: TreeObject): boolean {
    const there = this.exists(path);
    const object = this.byPath.get(path);
    if (object !== undefined) this.drop(object);
    return there;
  }

  /** The object that a key belongs to, and the last part of the key. */
  owner(key: string): { object: TreeObject; name: string } {
    const end = key.lastIndexOf('.');
    return { object: this.at(key.slice(0, Math.max(0, end))), name: key.slice(end + 1) };
  }

  /** Whether a program has created the object, or one below it. It then exists without keys. */
  isCreated(path: string): boolean {
    return this.createdCounts.has(path);
  }

  exists(path: string): boolean {
    if (path === '' || this.isCreated(path)) return true;
    return this.index?.counts.has(path) ?? this.allKeys(path).length > 0;
  }

  /** Returns the existing object at a path. */
  at(path: string): TreeObject {
    if (this.byPath.size >= this.sweepAt && !this.byPath.has(path)) {
      for (const object of this.byPath.values()) if (!this.exists(object.path)) this.drop(object);
      this.sweepAt = Math.max(MIN_SWEPT_HANDLES, 2 * this.byPath.size);
    }
    return this.byPath.get(path) ?? this.add(path);
  }

  private add(path: string): TreeObject {
    const { name, parent } = placeOf(path);
    if (!this.byPath.has(parent)) this.add(parent);
    const object = { handle: ++this.lastHandle, path, name, parent };
    this.byPath.set(path, object);
    this.byHandle.set(object.handle, object);
    this.byParent.add(parent, object);
    return object;
  }

  private drop(object: TreeObject): void {
    const { path, handle, parent } = object;
    for (const child of this.byParent.get(path)) this.drop(child);
    this.byPath.delete(path);
    this.byHandle.delete(handle);
    this.byParent.delete(parent, object);
    if (!this.created.delete(path)) return;
    for (const each of this.createdCounts.remove(`${path}.`)) {
      this.createdChildren.delete(placeOf(each).parent, each);
      this.freeNumber(each);
    }
  }

  private freeNumber(path: string): void {
    this.index?.nextNumbers.delete(ownerOf(path));
  }
}
