import { CoterieError, type Counter, type Logger } from '@coterie/contract';
import { abridged } from '@coterie/contract/host';
import {
  INVARIANT,
  LOOP,
  type Enclose,
  type Supervised,
  type Supervisor,
  attempt,
} from '@coterie/contract/internal';
import type { CounterRegistry } from '@coterie/observe';

/**
 * `violated`: replication has found one of its invariants violated. `outgrown`: the state does not fit into the memory.
 */
export type Failure = 'threw' | 'looped' | 'violated' | 'outgrown';

export const TOO_LARGE = 'COTERIE_E_STATE_TOO_LARGE';
export const OWNER_ENDED = 'COTERIE_E_OWNER_ENDED';
const UNUSABLE = 'COTERIE_E_STATE_UNUSABLE';

/**
 * Calls the code of one engine or plugin and catches what it throws. The failure is logged under its name and counted,
 * and the daemon continues.
 *
 * Local code concerns this node alone. Replicated code runs on the other members too, with the same input: if it fails
 * here, the state of this node's engine may differ from theirs, and the executive has to know.
 */
export class Guard {
  /** Puts a function of the engine under its supervisor, if it has one. */
  enclose: Enclose = (_, handler) => handler;
  isSupervised = false;
  /** Reports an error to the other plugin that has raised it. Returns false if there is none. */
  passOn = (_where: string, _error: unknown): boolean => false;

  /**
   * @param reportFailure called after replicated code has failed, or any code has `looped`. It gets a `cause` if the
   * error explains itself, and its location would mislead.
   * @param show gets a summary of each failure
   */
  constructor(
    readonly log: Logger,
    readonly failures: Counter,
    /** Counts handlers that took too long. */
    readonly slow: Counter,
    private readonly reportFailure: (where: string, failure: Failure, cause?: string) => void,
    readonly show: (failure: string) => void = () => undefined,
  ) {}

  /** Creates a guard that logs under `name`, and counts in the statistics of that name. */
  static named(
    name: string,
    { logs, counters }: { logs(name: string): Logger; counters: CounterRegistry },
    reportFailure: Guard['reportFailure'],
    show: Guard['show'],
  ): Guard {
    const counter = (what: string) => counters.at(`stats.${name}.${what}`);
    return new Guard(logs(name), counter('failures'), counter('slow_handlers'), reportFailure, show);
  }

  supervise(supervisor: Supervisor, supervised: Supervised): void {
    this.isSupervised = true;
    this.enclose = supervisor.supervise(supervised);
    this.passOn = (where, error) => {
      const raiser = isLoop(error) ? undefined : supervisor.raiserOf?.(error, supervised);
      raiser?.failed(`its code in ${where} of ${supervised.name}`, error, true);
      return raiser !== undefined;
    };
  }

  /** Runs local code and returns its result, or `fallback` if it throws. A promise that rejects later is caught too. */
  runLocal<T>(where: string, step: () => T, fallback: T): T {
    try {
      const result = this.enclose(where, step, false)() as T;
      if (result instanceof Promise) result.catch((error: unknown) => this.failedLocally(where, error));
      return result;
    } catch (error) {
      this.failedLocally(where, error);
      return fallback;
    }
  }

  /** As {@link runLocal}, for replicated code. @param agreed false if each member runs it at a time of its own */
  runReplicated<T>(where: string, step: () => T, fallback: T, agreed = true): T {
    try {
      const result = this.enclose(where, step, agreed)() as T;
      if (result instanceof Promise)
        result.catch((error: unknown) => this.failedReplicated(where, error, agreed));
      return result;
    } catch (error) {
      this.failedReplicated(where, error, agreed);
      return fallback;
    }
  }

  /** Logs and counts a failure of local code. */
  failedLocally(where: string, error: unknown, isShown = true): void {
    if (!isAbortOfOwner(error) && !(isShown && this.passOn(where, error))) this.record(where, error, isShown);
  }

  /**
   * Logs and counts a failure of replicated code, and reports it to the executive.
   * @param agreed as in {@link runReplicated}. Other members may have completed such code, so it does not matter whose
   * error has interrupted it.
   */
  failedReplicated(where: string, error: unknown, agreed = true): void {
    if (hasCode(error, TOO_LARGE)) {
      this.log.error((error as CoterieError).message, { code: TOO_LARGE });
      return this.reportFailure(where, 'outgrown');
    }
    if (hasCode(error, UNUSABLE)) {
      const { message } = error as CoterieError;
      this.failures.value++;
      this.log.error(message, { code: UNUSABLE });
      return this.reportFailure(where, 'threw', `${message} (${UNUSABLE})`);
    }
    const isOwn = !isAbortOfOwner(error) && !this.passOn(where, error);
    if (!isOwn && !agreed) return;
    this.record(where, error, true);
    if (!isLoop(error)) this.reportFailure(where, hasCode(error, INVARIANT) ? 'violated' : 'threw');
  }

  private record(where: string, error: unknown, isShown: boolean): void {
    this.failures.value++;
    this.log.error(
      `${where} threw: ${abridged(String((error instanceof Error && error.stack) || textOf(error)))}`,
    );
    if (isShown) this.show(summary(where, error));
    if (isLoop(error)) this.reportFailure(where, 'looped');
  }
}

/** Work that rejects because its owner ends has not failed. A lock and Node.js each wrap the reason of a signal. */
export function isAbortOfOwner(error: unknown, depth = 2): boolean {
  if (hasCode(error, OWNER_ENDED)) return true;
  return depth > 0 && error instanceof Error && isAbortOfOwner(error.cause, depth - 1);
}

/** Describes a failure in one line. */
export function summary(where: string, error: unknown): string {
  return isLoop(error) ? error.message : `${where} threw ${textOf(error).split('\n', 1)[0]!.slice(0, 500)}`;
}

function isLoop(error: unknown): error is CoterieError {
  return hasCode(error, LOOP);
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof CoterieError && error.code === code;
}

/** Anything can be thrown, also an object that has no string form. */
function textOf(error: unknown): string {
  return attempt(() => String(error)) ?? 'an object';
}
