import { CoterieError, type Counter, type Logger } from '@coterie/contract';
import { INVARIANT, LOOP, type Enclose, attempt } from '@coterie/contract/internal';

/**
 * `violated`: replication has found one of its invariants violated. `outgrown`: the state does not fit into the memory.
 */
export type Failure = 'threw' | 'looped' | 'violated' | 'outgrown';

export const TOO_LARGE = 'COTERIE_E_STATE_TOO_LARGE';
const UNUSABLE = 'COTERIE_E_STATE_UNUSABLE';

/**
 * Calls the code of one engine and catches what it throws. The failure is logged under the engine's name and counted,
 * and the daemon continues.
 *
 * Local code concerns this node alone. Replicated code runs on the other members too, with the same input: if it fails
 * here, the state of this node's engine may differ from theirs, and the executive has to know.
 */
export class Guard {
  /** Puts a function of the engine under its supervisor, if it has one. */
  enclose: Enclose = (_, handler) => handler;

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
      if (result instanceof Promise) result.catch((error: unknown) => this.failedReplicated(where, error));
      return result;
    } catch (error) {
      this.failedReplicated(where, error);
      return fallback;
    }
  }

  /** Logs and counts a failure of local code. */
  failedLocally(where: string, error: unknown): void {
    this.failures.value++;
    this.log.error(`${where} threw: ${(error instanceof Error && error.stack) || textOf(error)}`);
    this.show(summary(where, error));
    if (isLoop(error)) this.reportFailure(where, 'looped');
  }

  /** Logs and counts a failure of replicated code, and reports it to the executive. */
  failedReplicated(where: string, error: unknown): void {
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
    this.failedLocally(where, error);
    if (!isLoop(error)) this.reportFailure(where, hasCode(error, INVARIANT) ? 'violated' : 'threw');
  }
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
