import type { SettingValues } from '../definition/spec.js';
import { authOf, failed, resolve } from './invocation.js';
import type { QueryEnvironment } from './remote-environment.js';
import { MAX_INTERVALS_OF_A_WATCH, ReadSet, cover } from './read-set.js';
import { STAMP } from '../storage/memory/directory.js';
import { Prefix, type Keyspace } from '../storage/keyspace.js';
import { Snapshot } from '../storage/snapshot.js';
import { isOutdated, readCatalog, type Catalog } from '../definition/catalog.js';
import { Runtime } from './runtime.js';
import { Transaction } from './transaction.js';
import { errorForCaller, isConcealedBug } from './user-errors.js';
import { writeOwnAnswer } from '../wire/dated-json.js';
import { isSuccess, success, withoutIdentity } from '../wire/index.js';
import { checkValue, writeQuickly } from '../wire/values.js';
import type { Version } from '../definition/version.js';
import {
  MUST_WAIT,
  NO_VALUE,
  queryName,
  type Evaluation,
  type ReadMode,
  type ReadView,
} from './query-job.js';
import { ALL_KEYS, UnsafeKeyGuard } from './unsafe-keys.js';

/** Runs queries as read-only transactions on snapshots, in any thread. It sets no time limit. */
export class QueryRunner {
  readonly runtime: Runtime;
  private snapshot!: Snapshot;
  private stamp = 0;
  private catalog!: Catalog;
  private catalogText: string | undefined;
  private settings: SettingValues | undefined;
  private now = 0;
  private needsNode = false;
  private unsafeKeys = '';
  /** Undefined until a query needs the keys. */
  private sortedUnsafeKeys: string[] | undefined;
  /** By their calls, the successful runs of end users' live queries on this view that hold for every user. */
  private readonly common = new Map<string, Evaluation>();

  /** @param environment its `injected` may lack objects. A query that asks for one of them has no outcome. */
  constructor(
    version: Version,
    private readonly environment: QueryEnvironment,
  ) {
    const injected = (): object => this.completed(environment.injected(version), version);
    this.runtime = new Runtime(
      version,
      { ...environment, injected },
      () => (this.settings ??= JSON.parse(this.snapshot.get(Prefix.settings) ?? '{}') as SettingValues),
    );
  }

  /** Selects the snapshot that the following queries read. */
  open({ arena, root, now, section, unsafeKeys }: ReadView): void {
    if (unsafeKeys !== this.unsafeKeys) this.sortedUnsafeKeys = undefined;
    this.unsafeKeys = unsafeKeys;
    if (this.common.size > 0) this.common.clear();
    // A later version can have its root at the same address.
    const stamp = root === 0 ? 0 : arena.word(root, STAMP);
    const isFirst = this.snapshot === undefined;
    this.now = now;
    if (!isFirst && root !== 0 && this.snapshot.arena === arena && this.stamp === stamp) return;
    const snapshot = new Snapshot(arena, root);
    const text = snapshot.get(Prefix.catalog);
    if (isFirst || text !== this.catalogText || isOutdated(this.catalog, snapshot))
      this.catalog = readCatalog(snapshot);
    this.catalogText = text;
    this.settings = section;
    if (!isFirst) this.end();
    this.snapshot = snapshot;
    this.stamp = stamp;
  }

  /** Returns the evaluation of a run for another end user, if that answers this query too. */
  shared(line: string, mode: ReadMode): Evaluation | undefined {
    if (mode !== 'watched' || this.common.size === 0) return undefined;
    const evaluation = this.common.get(withoutIdentity(line));
    // A program receives the result without the filter of `returns`, and a malformed identity is refused.
    return evaluation && authOf(line) && evaluation;
  }

  /** @param before throws to fail the query */
  evaluate(line: string, mode: ReadMode, before?: () => void): Evaluation {
    const { runtime } = this;
    const isGuarded = mode === 'plain' || mode === 'own';
    if (isGuarded && this.unsafeKeys === ALL_KEYS) return MUST_WAIT;
    const guard = isGuarded ? this.guard() : undefined;
    const read = mode === 'watched' ? new ReadSet(this.snapshot) : undefined;
    const transaction = this.begin(guard ?? read ?? this.snapshot);
    let answer: string;
    try {
      before?.();
      const invocation = resolve(line, runtime.version, 'query', 'lossless');
      const write = mode === 'own' ? writeOwnAnswer : writeQuickly;
      answer = typeof invocation === 'string' ? invocation : success(write(runtime.result(invocation)));
    } catch (error) {
      if (transaction.blocked === undefined && !this.needsNode && guard?.hasRefused !== true)
        runtime.environment.threw(`query ${queryName(line)}`, error, !isConcealedBug(line, error));
      answer = failed(errorForCaller(line, error), true);
    }
    this.end();
    if (this.needsNode) return { outcome: undefined };
    if (guard?.hasRefused === true) return MUST_WAIT;
    if (transaction.blocked !== undefined) return { outcome: { kind: 'waitsForIndex' } };
    const outcome = { kind: 'answered', answer } as const;
    if (read === undefined) return { outcome };
    const intervals = cover(read.intervals, MAX_INTERVALS_OF_A_WATCH);
    if (transaction.user?.mayMatter === false && isSuccess(answer))
      this.common.set(withoutIdentity(line), { outcome, intervals, isShared: true });
    return { outcome, intervals };
  }

  /**
   * Runs a query for a caller in this thread. The result needs no serialising, because its rows have just
   * been parsed.
   */
  resultOf(line: string): unknown {
    const { runtime } = this;
    if (this.unsafeKeys === ALL_KEYS) return NO_VALUE;
    const guard = this.guard();
    const transaction = this.begin(guard ?? this.snapshot);
    try {
      const invocation = resolve(line, runtime.version, 'query', 'lossless');
      if (typeof invocation === 'string') return NO_VALUE;
      const value = runtime.result(invocation);
      checkValue(value);
      const isValid = transaction.blocked === undefined && !this.needsNode && guard?.hasRefused !== true;
      return isValid ? value : NO_VALUE;
    } catch {
      return NO_VALUE;
    } finally {
      this.end();
    }
  }

  private guard(): UnsafeKeyGuard | undefined {
    if (this.unsafeKeys === '') return undefined;
    this.sortedUnsafeKeys ??= this.unsafeKeys.slice(0, -1).split('\n').sort();
    return new UnsafeKeyGuard(this.snapshot, this.sortedUnsafeKeys);
  }

  private begin(keyspace: Keyspace): Transaction {
    this.environment.begin?.();
    this.needsNode = false;
    this.snapshot.isHeld = true;
    return (this.runtime.transaction = new Transaction(keyspace, this.catalog, this.now, undefined));
  }

  private end(): void {
    this.runtime.transaction = undefined;
    this.snapshot.isHeld = false;
  }

  private completed(present: object, { spec }: Version): object {
    const all = { ...present };
    const get = (): never => {
      this.needsNode = true;
      throw new TypeError('this thread lacks the injected object');
    };
    for (const key of Object.keys(spec.inject ?? {}))
      if (!Object.hasOwn(all, key)) Object.defineProperty(all, key, { get, enumerable: true });
    return all;
  }
}
