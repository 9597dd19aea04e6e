import type { Client } from './clients.js';
import type { Peer } from './front-end.js';
import { extensionPoint, token } from './token.js';

/** A call of an engine, on the node of its caller. */
export interface EngineCall {
  readonly engine: string;
  /** The command or query of a `defineEngine`. For another engine, the name of the method that handles the request. */
  readonly method: string;
  /** The process that calls. Over HTTP, it is the one that serves HTTP. */
  readonly caller: Peer;
  /** The end user for whom the caller acts, as handlers get it in `auth`. */
  readonly user: { readonly id: string } | undefined;
}

export interface CallOutcome {
  /**
   * `refused`: by a hook. `sent`: the call has no single answer, like a message of cpg or a live query. `unknown`: the
   * call may have taken effect, but its answer is lost, or its caller has gone.
   */
  readonly status: 'ok' | 'failed' | 'refused' | 'sent' | 'unknown';
  /** The code of a failure, such as `COTERIE_E_CALL_FAILED` or `CS_ERR_EXIST`, or the reason of a refusal. */
  readonly error: string | undefined;
  /** From the arrival of the call at this node to its outcome. */
  readonly durationMs: number;
}

/**
 * Sees the calls of all engines. Its methods run in the ring's thread, so they must be quick, but never in a delivery.
 */
export interface CallHook {
  /** Called first. It may return a function, which gets the outcome once. If either throws, that is only logged. */
  observe?(call: EngineCall): ((outcome: CallOutcome) => unknown) | void;
  /**
   * Returns a reason to refuse the call before it is sent, or undefined to admit it. If it throws, the call is refused.
   */
  check?(call: EngineCall): string | undefined;
}
export const CallHooks = extensionPoint<CallHook>('@coterie/CallHooks');

/** Runs the hooks for an engine whose requests carry calls of their own. A node without hooks does not offer it. */
export interface CallMonitor {
  /**
   * Call it in the handler of a request. Returns undefined for a client that hooks do not see: a plugin of this node.
   */
  begin(client: Client, call: Omit<EngineCall, 'caller'>): MonitoredCall | undefined;
}
export const CallMonitor = token<CallMonitor>('@coterie/CallMonitor');

export interface MonitoredCall {
  /** Why the engine must not run the call. */
  readonly refusal: string | undefined;
  /** May be called in a delivery: the hooks get the outcome later. */
  end(status: CallOutcome['status'], error?: string): void;
}
