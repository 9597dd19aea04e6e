import type { KeyCounts } from './key-counts.js';
import type { KeyMap } from './key-map.js';
import { ROOT } from './objects-wire.js';

const NAME = /^[A-Za-z0-9_\-/:]+$/;
const NUMBER = /^[0-9]+$/;
/** Below these, a number such as a node id is the name of an object. */
const NAMED_BY_NUMBERS = /^runtime\.(config|links|members|ring|services|state)(\.|$)/;
/** The maximum number of objects without keys. */
const MAX_CREATED = 4096;
/** If there are more handles than this, those of deleted objects are forgotten. */
const MAX_CACHED_HANDLES = 16_384;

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
  private readonly created = new Set<string>();
  private lastHandle = 0n;
  /**
   * The counts of keys, which the owner of this tree sets and updates. Without them, each question needs a search of
   * the keys.
   */
  counts: KeyCounts | undefined;

  constructor(private readonly database: Pick<KeyMap, 'keys'>) {
    const root: TreeObject = { handle: ROOT, path: '', name: '', parent: '' };
    this.byPath.set('', root);
    this.byHandle.set(ROOT, root);
  }

  /** The object with this handle; undefined if it does not exist, or no longer. */
  find(handle: bigint): TreeObject | undefined {
    const object = this.byHandle.get(handle);
    return object !== undefined && this.exists(object.path) ? object : undefined;
  }

  parent(object: TreeObject): TreeObject {
    return this.at(object.parent);
  }

  /** The direct children of an object, in the order of their names and numbers. */
  children({ path }: TreeObject): TreeObject[] {
    const from = path === '' ? 0 : path.length + 1;
    const paths = new Set<string>();
    for (const key of this.allKeys(path))
      addChild(paths, from, key.slice(0, Math.max(0, key.lastIndexOf('.'))));
    for (const created of this.created) if (isBelow(path, created)) addChild(paths, from, created);
    return [...paths].sort(byNumber).map((child) => this.at(child));
  }

  /** The names of the object's own keys, in ascending order. */
  keys({ path }: TreeObject): string[] {
    const from = path === '' ? 0 : path.length + 1;
    return this.allKeys(path)
      .map((key) => key.slice(from))
      .filter((name) => !name.includes('.'));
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
    for (let number = 0; this.exists(free); number++) free = `${path}.${number}`;
    // This leaves room for a key with a name of one character.
    if (free.length > 253) return undefined;
    this.created.add(free);
    return this.at(free);
  }

  /**
   * Forgets that the object and those below it were created. The caller deletes its keys. Returns false if it had not
   * been created.
   */
  forget({ path }: TreeObject): boolean {
    const there = this.exists(path);
    for (const other of [...this.created]) {
      if (other === path || isBelow(path, other)) this.created.delete(other);
    }
    this.dropHandles((known) => known === path || isBelow(path, known));
    return there;
  }

  /** The object that a key belongs to, and the last part of the key. */
  owner(key: string): { object: TreeObject; name: string } {
    const end = key.lastIndexOf('.');
    return { object: this.at(key.slice(0, Math.max(0, end))), name: key.slice(end + 1) };
  }

  /** Whether a program has created the object, or one below it. It then exists without keys. */
  isCreated(path: string): boolean {
    if (this.created.has(path)) return true;
    for (const other of this.created) if (isBelow(path, other)) return true;
    return false;
  }

  exists(path: string): boolean {
    if (path === '' || this.isCreated(path)) return true;
    return this.counts?.has(path) ?? this.allKeys(path).length > 0;
  }

  private dropHandles(isGone: (path: string) => boolean): void {
    for (const [path, { handle }] of this.byPath) {
      if (!isGone(path)) continue;
      this.byPath.delete(path);
      this.byHandle.delete(handle);
    }
  }

  /** Returns the existing object at a path. */
  at(path: string): TreeObject {
    let object = this.byPath.get(path);
    if (object === undefined) {
      if (this.byPath.size >= MAX_CACHED_HANDLES) this.dropHandles((known) => !this.exists(known));
      const { name, parent } = placeOf(path);
      object = { handle: ++this.lastHandle, path, name, parent };
      this.byPath.set(path, object);
      this.byHandle.set(object.handle, object);
    }
    return object;
  }
}

/** The name and the parent of the object at a path. */
function placeOf(path: string): { name: string; parent: string } {
  const parts = path.split('.');
  if (parts.length > 1 && NUMBER.test(parts.at(-1)!) && !NAMED_BY_NUMBERS.test(path)) parts.pop();
  const name = parts.pop()!;
  return { name, parent: parts.join('.') };
}

/** The paths of the objects above a key without the root, the nearest first. */
export function* objectsAbove(key: string): Iterable<string> {
  for (let path = key.slice(0, Math.max(0, key.lastIndexOf('.'))); path !== ''; path = placeOf(path).parent) {
    yield path;
  }
}

/**
 * Whether `other` is the path itself or below it. `node.0` is not below `node`, because it is another object of that
 * name.
 */
export function isBelow(path: string, other: string): boolean {
  return path === '' ? other !== '' : other.startsWith(`${path}.`) && !isNumbered(path, `${other}.`);
}

/** Whether `key` belongs to an object that has the name of the one at `path`, and a number. */
function isNumbered(path: string, key: string): boolean {
  if (NAMED_BY_NUMBERS.test(path)) return false;
  return /^[0-9]+\./.test(key.slice(path.length + 1)) && !NUMBER.test(path.slice(path.lastIndexOf('.') + 1));
}

/**
 * Adds the path of a child, whose name begins at `from`. Below `a`, the path `a.b.c` gives `a.b`, and `a.b.0.c` gives
 * `a.b.0`.
 */
function addChild(paths: Set<string>, from: number, path: string): void {
  const [name, number] = path.slice(from).split('.');
  if (name === undefined || name === '') return;
  const end = from + name.length;
  const hasNumber = number !== undefined && NUMBER.test(number) && !NAMED_BY_NUMBERS.test(path);
  paths.add(path.slice(0, hasNumber ? end + 1 + number.length : end));
}

/** Sorts `node.10` after `node.9`. */
function byNumber(a: string, b: string): number {
  const [, nameA = a, numberA = ''] = /^(.*?)(?:\.([0-9]+))?$/.exec(a) ?? [];
  const [, nameB = b, numberB = ''] = /^(.*?)(?:\.([0-9]+))?$/.exec(b) ?? [];
  if (nameA !== nameB) return nameA < nameB ? -1 : 1;
  return numberA === '' ? -1 : numberB === '' ? 1 : Number(numberA) - Number(numberB);
}
