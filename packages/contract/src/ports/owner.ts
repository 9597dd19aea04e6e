import { token, type Token } from './token.js';

/**
 * Represents the lifetime of an engine instance, a service, or one attempt of an action. Inject `Owner` to obtain the
 * owner of your own code. The `forOwner` hook of `provide` receives the owner of each user of the service.
 *
 * An owner ends in three steps. First, {@link signal} aborts. Next, the work that was passed to {@link waitFor} is
 * given five seconds to finish. Finally, the functions registered with {@link onEnd} run. A stopping node stays in its
 * ring during the first two steps.
 */
export interface Owner {
  /** The name of the engine or the plugin. */
  readonly name: string;
  /**
   * Aborts with COTERIE_E_OWNER_ENDED when the owner begins to end. When the node stops, this happens after all engines
   * have finished `quiesce`, and after all users of this owner's service have finished their work.
   */
  readonly signal: AbortSignal;
  /**
   * Returns a function that runs `listener` on behalf of this owner, and that does nothing once the owner has ended. If
   * the listener throws or rejects, immediately or later, the error is reported under the owner's name and does not
   * reach the caller.
   * @param where describes the listener in the log, such as `a listener of prices`
   */
  bind<A extends unknown[]>(where: string, listener: (...args: A) => unknown): (...args: A) => void;
  /**
   * Runs `work` on behalf of this owner. The timers and sockets that `work` opens are attributed to this owner too. The
   * caller receives the result or the error of `work`.
   */
  run<T>(where: string, work: () => T): T;
  /**
   * Delays the end of the owner until `work` settles, for at most five seconds after `signal` aborts. The returned
   * promise settles like `work`.
   */
  waitFor<T>(work: Promise<T>): Promise<T>;
  /**
   * Calls `release` when the owner ends, or immediately if it has already ended. The registered functions run in
   * reverse order of registration. If `release` returns a promise, the promise is not awaited.
   * @returns a function that cancels the registration
   */
  onEnd(release: () => unknown): () => void;
  /**
   * Marks the node as not ready, until you call this method with undefined or the owner ends. The node continues to
   * serve its clients.
   * @param reason why the node is not ready, such as `the database does not answer`
   */
  setUnready(reason: string | undefined): void;
  /**
   * Returns the object that would be injected into this owner for the token.
   * @throws CoterieError COTERIE_E_INJECT_TOKEN if nothing provides the token
   */
  get<T>(token: Token<T>): T;
  /**
   * Creates a child owner for shorter-lived work. The child ends no later than this owner. Errors in the child's code
   * never suspend an engine.
   */
  child(): ChildOwner;
}
export const Owner = token<Owner>('@coterie/Owner');

/** An owner that `Owner.child` creates. You can end it before its parent ends. */
export interface ChildOwner extends Owner {
  /**
   * Ends the owner, and resolves when its resources have been released.
   * @param reason why the owner ends, such as `its attempt has timed out`
   */
  end(reason: string): Promise<void>;
}
