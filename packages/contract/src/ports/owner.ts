import { token, type Token } from './token.js';

/**
 * On whose behalf code works: an instance of an engine, a service, or one attempt of an action. Inject it to get your
 * own. `forOwner` of `provide` gets that of each user of the service.
 *
 * An owner ends in three steps: {@link signal} aborts, the work of {@link waitFor} gets five seconds, and the functions
 * of {@link onEnd} run. A node that stops stays in its ring for the first two.
 */
export interface Owner {
  /** The name of the engine or the plugin. */
  readonly name: string;
  /**
   * Aborts with COTERIE_E_OWNER_ENDED. When the node stops, that is after the `quiesce` of all engines, and after all
   * users of this owner's service have drained.
   */
  readonly signal: AbortSignal;
  /**
   * Returns a function that runs `listener` as this owner's code, and does nothing after its end. What the listener
   * throws or rejects with, now or later, is reported under the owner's name and does not reach the caller.
   * @param where names the listener in the log, such as `a listener of prices`
   */
  bind<A extends unknown[]>(where: string, listener: (...args: A) => unknown): (...args: A) => void;
  /** Runs `work` as this owner's code, with the timers and sockets that it opens. The caller gets its outcome. */
  run<T>(where: string, work: () => T): T;
  /** Delays the owner's end until `work` settles, for at most five seconds from the abort. Settles like `work`. */
  waitFor<T>(work: Promise<T>): Promise<T>;
  /**
   * Calls `release` at the owner's end, the last one first, or at once if it has ended. A promise is not awaited.
   * @returns a function that cancels the call
   */
  onEnd(release: () => unknown): () => void;
  /**
   * Makes the node not ready, until it is called with undefined or the owner ends. The node still serves its clients.
   * @param reason such as `the database does not answer`
   */
  setUnready(reason: string | undefined): void;
  /**
   * Returns what this owner would get by injection.
   * @throws CoterieError COTERIE_E_INJECT_TOKEN if nothing provides the token
   */
  get<T>(token: Token<T>): T;
  /** Opens an owner for shorter work, which ends with this one at the latest. Its errors suspend no engine. */
  child(): ChildOwner;
}
export const Owner = token<Owner>('@coterie/Owner');

export interface ChildOwner extends Owner {
  /**
   * Ends the owner, and resolves when its resources are released.
   * @param reason such as `its attempt has timed out`
   */
  end(reason: string): Promise<void>;
}
