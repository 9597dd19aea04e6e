import {
  CoterieError,
  ValueType,
  type Adjusted,
  type Database,
  type DatabaseChange,
  type DatabaseValue,
} from '@coterie/contract';
import { checkValue, isDatabaseKey, sameValue, stepped } from '@coterie/contract/internal';
import { readOnlyKeys, readOnlyPrefixes } from './read-only.js';
import { SortedKeys } from './sorted-keys.js';
import { Trackers, type Tracker } from './trackers.js';

/** The keys with messages for operators, which may quote an error. Other values are data, and are never altered. */
const MESSAGES =
  /^runtime\.(?:problem\.|state\.(?:problem\.|waiting|discarded)|services\..*\.(?:held|failure)$)/;

/** Gets every complete change. */
interface Follower {
  readonly prefixes: readonly string[];
  readonly listener: (keys: ReadonlySet<string>) => void;
  active: boolean;
}

/**
 * The configuration and statistics (corosync: icmap), with corosync's protection from the start. Every listener gets
 * the changes in the order in which they were made. If a listener makes a change itself, the other listeners first
 * get the one before.
 */
export class MemoryDatabase implements Database {
  /** Removes the secrets from a message. */
  redact: (text: string) => string = (text) => text;
  private readonly values = new Map<string, DatabaseValue>();
  private readonly sorted = new SortedKeys();
  private readonly trackers = new Trackers();
  /** A notice goes to the followers at the time of the change, so this array is replaced and never changed. */
  private followers: readonly Follower[] = [];
  /** The keys that {@link change} has changed so far. Undefined if it is not running. */
  private changing: Set<string> | undefined;
  /** Notices that wait until the listeners have returned from the one before. */
  private readonly notices: (() => void)[] = [];
  private notifying = false;
  /** The updates of {@link updateLazily} that wait for a reader, by the prefix of their keys. */
  private readonly deferred = new Map<string, () => void>();
  private readonly protectedKeys = new Set(readOnlyKeys);
  private readonly protectedPrefixes = new Set(readOnlyPrefixes);

  /** @param failed gets the error if a listener throws; the other listeners are called all the same */
  constructor(private readonly failed: (error: unknown) => void) {}

  get(key: string): DatabaseValue | undefined {
    this.runDeferred(key);
    return this.values.get(key);
  }

  set(key: string, given: DatabaseValue): void {
    checkValue(key, given);
    const isMessage = given.type === ValueType.string && MESSAGES.test(key);
    const value = isMessage ? { ...given, value: this.redact(given.value) } : given;
    const old = this.values.get(key);
    if (old === undefined) {
      if (!isDatabaseKey(key)) {
        throw new CoterieError(
          'COTERIE_E_DATABASE_KEY',
          `${JSON.stringify(key.slice(0, 300))} is not a database key`,
        );
      }
      this.sorted.add(key);
    } else if (sameValue(old, value)) {
      return;
    }
    const stored = owned(value);
    this.values.set(key, stored);
    this.changed({ kind: old === undefined ? 'add' : 'modify', key, old, value: stored });
  }

  delete(key: string): boolean {
    const old = this.values.get(key);
    if (old === undefined) return false;
    this.values.delete(key);
    this.sorted.remove(key);
    this.changed({ kind: 'delete', key, old, value: undefined });
    return true;
  }

  adjust(key: string, step: number): Adjusted {
    const old = this.get(key);
    if (old === undefined) return 'missing';
    const next = stepped(old, step);
    if (next === undefined) return 'not-integer';
    this.set(key, next);
    return 'done';
  }

  keys(prefix = ''): string[] {
    this.runDeferred(prefix);
    return this.sorted.startingWith(prefix);
  }

  track(key: string, prefix: boolean, listener: Tracker['listener']): () => void {
    this.runDeferred(key);
    return this.trackers.add(key, prefix, listener);
  }

  change(apply: () => void): void {
    // This is a part of the change around it.
    if (this.changing !== undefined) return apply();
    const keys = (this.changing = new Set<string>());
    try {
      apply();
    } finally {
      this.changing = undefined;
      this.completed(keys);
    }
  }

  onChange(prefixes: readonly string[], listener: Follower['listener']): () => void {
    for (const prefix of prefixes) this.runDeferred(prefix);
    const follower: Follower = { prefixes, listener, active: true };
    this.followers = [...this.followers, follower];
    return () => {
      follower.active = false;
      this.followers = this.followers.filter((other) => other !== follower);
    };
  }

  readOnly(key: string): boolean {
    if (this.protectedKeys.has(key)) return true;
    for (const prefix of this.protectedPrefixes) if (key.startsWith(prefix)) return true;
    return false;
  }

  protect(key: string, prefix: boolean): void {
    (prefix ? this.protectedPrefixes : this.protectedKeys).add(key);
  }

  /**
   * Runs an update of the keys with this prefix: now if they have a listener, and otherwise before their next read. It
   * replaces one that has not run yet.
   * @param except a longer prefix, whose keys the update does not change
   */
  updateLazily(prefix: string, update: () => void, except?: string): void {
    const isAffected = (key: string): boolean => key !== except && overlap(prefix, key);
    this.deferred.set(prefix, update);
    if (
      this.trackers.keys.some(isAffected) ||
      this.followers.some(({ prefixes }) => prefixes.some(isAffected))
    )
      this.runDeferred(prefix);
  }

  /** Runs the deferred updates that may change keys with this prefix. */
  runDeferred(wanted: string): void {
    for (const [prefix, update] of this.deferred) {
      if (!overlap(prefix, wanted)) continue;
      this.deferred.delete(prefix);
      update();
    }
  }

  private changed(change: DatabaseChange): void {
    const trackers = this.trackers.of(change.key);
    // Most changes are those of the statistics, which nobody listens to.
    if (trackers.length > 0) {
      this.notify(() => {
        for (const tracker of trackers) {
          if (tracker.active) this.call(() => tracker.listener(change));
        }
      });
    }
    if (this.changing !== undefined) this.changing.add(change.key);
    else if (this.followers.some((follower) => follows(follower, change.key)))
      this.completed(new Set([change.key]));
  }

  private completed(keys: ReadonlySet<string>): void {
    const { followers } = this;
    this.notify(() => {
      for (const follower of followers) {
        const own = new Set([...keys].filter((key) => follows(follower, key)));
        if (follower.active && own.size > 0) this.call(() => follower.listener(own));
      }
    });
  }

  private notify(notice: () => void): void {
    this.notices.push(notice);
    if (this.notifying) return;
    this.notifying = true;
    for (let next = this.notices.shift(); next !== undefined; next = this.notices.shift()) next();
    this.notifying = false;
  }

  private call(listener: () => void): void {
    try {
      listener();
    } catch (error) {
      this.failed(error);
    }
  }
}

function overlap(prefix: string, other: string): boolean {
  return prefix.startsWith(other) || other.startsWith(prefix);
}

function follows({ prefixes }: Follower, key: string): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

/** Copies binary values, because the caller may use its buffer again. */
function owned(value: DatabaseValue): DatabaseValue {
  if (value.type !== ValueType.binary) return value;
  // The `slice` method of a Buffer would share the memory.
  return { type: value.type, value: Uint8Array.prototype.slice.call(value.value) };
}
