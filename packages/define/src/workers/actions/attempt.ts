import { claimingStrayErrors } from '@coterie/contract/host';
import { explain, framesOf } from '../../handlers/explain.js';
import { isTerminal } from '../../definition/terminal-error.js';

/** The reason with which the signal aborts when the function has returned. It is shared, because stacks are costly. */
const RETURNED = new DOMException('the attempt has ended', 'AbortError');

export interface AttemptFailure {
  readonly error: string;
  readonly terminal?: boolean;
  /** The frames of the error's stack, for the log. */
  readonly stack?: string;
}

export interface AttemptHost {
  /** Called once. An attempt that `hasSignal` may have returned early because of an abort. */
  ended(failure: AttemptFailure | undefined, hasSignal: boolean): void;
  /** Receives the escaped errors that do not decide the outcome. */
  late(error: unknown): void;
  /** Runs a step after all pending continuations of promises. */
  soon(step: () => void): void;
  /** Runs a step after Node.js has reported the rejections that nobody has handled. */
  nextTurn(step: () => void): void;
}

export function failureOf(error: unknown): AttemptFailure {
  return { error: explain(error), terminal: isTerminal(error), stack: framesOf(error) };
}

/** The function of one attempt, with its signal and its calls, in the thread that runs it. */
export class LocalAttempt {
  abortReason: Error | undefined;
  private phase: 'running' | 'returned' | 'ended' = 'running';
  private hasSignal = false;
  private hasFailedCall = false;
  private pendingCalls = 0;
  private readonly own = new LazyController();
  private readonly calls = new LazyController();

  constructor(private readonly host: AttemptHost) {}

  get signal(): AbortSignal {
    this.obtainSignal();
    return this.own.signal;
  }

  /** Ends the calls. Unlike {@link signal}, it outlasts the function, and a timeout that the attempt cannot notice. */
  get callSignal(): AbortSignal {
    return this.calls.signal;
  }

  /** An error that escapes from `work`, such as an unhandled rejection, ends the attempt too. */
  start(work: () => unknown): void {
    const returned = (): void => {
      if (this.phase === 'ended') return;
      this.phase = 'returned';
      // A loop that reports progress until the signal aborts would otherwise make calls for ever.
      this.own.abort(RETURNED);
      this.endWhenIdle();
    };
    // The author's code must not run inside the delivery of a message.
    this.claiming(() => void Promise.resolve().then(work).then(returned, this.fail));
  }

  /** The attempt goes on until its function has returned or thrown. */
  abort(reason: string, isTimeout: boolean): void {
    const error = (this.abortReason ??= new Error(reason));
    this.claiming(() => {
      if (!isTimeout || this.hasSignal) this.calls.abort(error);
      this.own.abort(error);
    });
  }

  /** Records that the attempt can notice an abort. After one, it can no longer succeed, so its calls end. */
  obtainSignal(): void {
    this.hasSignal = true;
    if (this.abortReason !== undefined) this.calls.abort(this.abortReason);
  }

  /** Returns a new promise, so that a failure that the author does not handle is an unhandled rejection. */
  async track(call: Promise<unknown>): Promise<unknown> {
    const settled = (): void => (this.pendingCalls--, this.endWhenIdle());
    this.pendingCalls++;
    try {
      const result = await call;
      settled();
      return result;
    } catch (error) {
      this.hasFailedCall = true;
      if (this.calls.reason !== undefined) this.obtainSignal();
      this.host.nextTurn(settled);
      throw error;
    }
  }

  /** Takes an error that the function could not catch. It fails the attempt, unless the outcome is already decided. */
  readonly escaped = (error: unknown): void => {
    // Background work often rejects when the signal aborts at the return, and that loses no write.
    const isOfReturn = error === RETURNED || (error as Error | undefined)?.cause === RETURNED;
    if (this.phase !== 'running' && (!this.hasFailedCall || isOfReturn)) return this.host.late(error);
    if (this.phase !== 'ended' && this.abortReason === undefined) return this.fail(error);
    // An aborted attempt keeps its slot until its function has returned, but it must not succeed.
    this.obtainSignal();
    this.host.late(error);
  };

  private claiming(work: () => void): void {
    claimingStrayErrors(this.escaped, work);
  }

  private endWhenIdle(): void {
    const isIdle = (): boolean => this.phase === 'returned' && this.pendingCalls === 0;
    // The continuation of one call may make the next one.
    if (isIdle()) this.host.soon(() => isIdle() && this.end(undefined, RETURNED));
  }

  private readonly fail = (error: unknown): void => this.end(failureOf(error), error ?? RETURNED);

  private end(failure: AttemptFailure | undefined, reason: unknown): void {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    this.host.ended(failure, this.hasSignal);
    for (const controller of [this.calls, this.own]) controller.abort(reason);
  }
}

/** Many attempts never use a signal, and creating one takes longer than an empty job. */
class LazyController {
  reason: unknown;
  private controller: AbortController | undefined;

  get signal(): AbortSignal {
    this.controller ??= new AbortController();
    if (this.reason !== undefined) this.controller.abort(this.reason);
    return this.controller.signal;
  }

  abort(reason: unknown): void {
    this.reason ??= reason;
    this.controller?.abort(reason);
  }
}
