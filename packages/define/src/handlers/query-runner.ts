import type { GuardedCall, SettingValues } from '../definition/spec.js';
import { EndUser } from './end-user.js';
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
import { hasIdentity, isSuccess, success, withoutIdentity } from '../wire/index.js';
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

/** A successful run of an end user's live query that holds for every user whom the guard admits. */
interface CommonRun {
  readonly call: GuardedCall;
  readonly answer: string;
  /** Its intervals lack the reads of the guard. */
  readonly evaluation: Evaluation;
}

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
  /** The common runs on this view, by their lines without the identity. */
  private readonly common = new Map<string, CommonRun>();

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

  /** What {@link evaluate} would have to run. A run for another end user may make the handler unnecessary. */
  workFor(line: string, mode: ReadMode): 'handler' | 'guard' | 'none' {
    if (this.commonRun(line, mode) === undefined) return 'handler';
    return this.runtime.version.exposed!.guarded ? 'guard' : 'none';
  }

  /** @param before throws to fail the query */
  evaluate(line: string, mode: ReadMode, before?: () => void): Evaluation {
    const { runtime } = this;
    const candidate = this.commonRun(line, mode);
    // A malformed identity is refused below.
    const auth = candidate && authOf(line);
    const common = auth && candidate;
    const hasGuard = runtime.version.exposed?.guarded === true;
    if (common !== undefined && !hasGuard) return common.evaluation;
    const stopsAtUnsafe = mode === 'plain' || mode === 'own';
    if (stopsAtUnsafe && this.unsafeKeys === ALL_KEYS) return MUST_WAIT;
    const unsafe = stopsAtUnsafe ? this.unsafe() : undefined;
    const read = mode === 'watched' ? new ReadSet(this.snapshot) : undefined;
    const transaction = this.begin(unsafe ?? read ?? this.snapshot);
    const readByGuard = read && hasGuard ? new ReadSet(this.snapshot) : undefined;
    transaction.baseOfGuard = readByGuard;
    let call: GuardedCall | undefined;
    let answer: string;
    try {
      before?.();
      if (common === undefined) {
        const invocation = resolve(line, runtime.version, 'query', 'lossless');
        const write = mode === 'own' ? writeOwnAnswer : writeQuickly;
        if (typeof invocation !== 'string') call = invocation;
        answer = typeof invocation === 'string' ? invocation : success(write(runtime.result(invocation)));
      } else {
        runtime.admit(new EndUser(auth!), common.call);
        answer = common.answer;
      }
    } catch (error) {
      if (transaction.blocked === undefined && !this.needsNode && unsafe?.hasRefused !== true)
        runtime.environment.threw(`query ${queryName(line)}`, error, !isConcealedBug(line, error));
      answer = failed(errorForCaller(line, error), true);
    }
    this.end();
    if (this.needsNode) return { outcome: undefined };
    if (unsafe?.hasRefused === true) return MUST_WAIT;
    if (transaction.blocked !== undefined) return { outcome: { kind: 'waitsForIndex' } };
    const outcome = { kind: 'answered', answer } as const;
    if (read === undefined) return { outcome };
    const own = common?.evaluation.intervals ?? cover(read.intervals, MAX_INTERVALS_OF_A_WATCH);
    if (call !== undefined && transaction.user?.mayMatter === false && isSuccess(answer)) {
      const evaluation = { outcome, intervals: own, isShared: true } as const;
      this.common.set(withoutIdentity(line), { call, answer, evaluation });
    }
    const intervals = readByGuard ? cover([...own, ...readByGuard.intervals], MAX_INTERVALS_OF_A_WATCH) : own;
    return { outcome, intervals, ...(answer === common?.answer && { isShared: true }) };
  }

  /**
   * Runs a query for a caller in this thread. The result needs no serialising, because its rows have just
   * been parsed.
   */
  resultOf(line: string): unknown {
    const { runtime } = this;
    if (this.unsafeKeys === ALL_KEYS) return NO_VALUE;
    const unsafe = this.unsafe();
    const transaction = this.begin(unsafe ?? this.snapshot);
    try {
      const invocation = resolve(line, runtime.version, 'query', 'lossless');
      if (typeof invocation === 'string') return NO_VALUE;
      const value = runtime.result(invocation);
      checkValue(value);
      const isValid = transaction.blocked === undefined && !this.needsNode && unsafe?.hasRefused !== true;
      return isValid ? value : NO_VALUE;
    } catch {
      return NO_VALUE;
    } finally {
      this.end();
    }
  }

  private commonRun(line: string, mode: ReadMode): CommonRun | undefined {
    // A program receives the result without the filter of `returns`.
    const mayShare = mode === 'watched' && this.common.size > 0 && hasIdentity(line);
    return mayShare ? this.common.get(withoutIdentity(line)) : undefined;
  }

  private unsafe(): UnsafeKeyGuard | undefined {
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
