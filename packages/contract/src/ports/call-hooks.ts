import type { Client } from './clients.js';
import type { Peer } from './front-end.js';
import { extensionPoint, token } from './token.js';

/** The headers of W3C Trace Context. OpenTelemetry's propagators take it as their carrier. */
export interface TraceContext {
  readonly traceparent?: string | undefined;
  readonly tracestate?: string | undefined;
}

/** A call of an engine, on the node of its caller. */
export interface EngineCall {
  readonly engine: string;
  /** The command or query of a `defineEngine`. For another engine, the name of the method that handles the request. */
  readonly method: string;
  /** The process that calls. Over HTTP, it is the one that serves HTTP. */
  readonly caller: Peer;
  /** The end user for whom the caller acts, as handlers get it in `auth`. */
  readonly user: { readonly id: string } | undefined;
  /**
   * A copy of the arguments as they were sent, before any schema. For another engine than a `defineEngine`, the decoded
   * request is the only one. It is not enumerable, so a hook that logs the call does not log them. Absent for a
   * `confidential` request, and if the engine's own SDK is of release 0.1.4 or earlier.
   */
  readonly args?: readonly unknown[];
  /** The name of the operator's token that was used over HTTP. Like `user`, it is what `caller` states. */
  readonly operator?: string;
  /** The caller's trace context, if it has sent a valid one. */
  readonly trace?: TraceContext;
  /** Set if root or the node's user reads the state of the node, or stops it. An allow-list should admit that. */
  readonly essential?: true;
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
  /** Why this node admits no calls, if a hook with `check` was stopped. */
  readonly outage?: string | undefined;
  /**
   * Call it in the handler of a request. Returns undefined for a client that hooks do not see: a plugin of this node.
   */
  begin(client: Client, call: Omit<EngineCall, 'caller'>): MonitoredCall | undefined;
}
export const CallMonitor = token<CallMonitor>('@coterie/CallMonitor');

export interface MonitoredCall {
  /** Why the engine must not run the call. */
  readonly refusal: string | undefined;
  /** Whether the refusal is the node's `outage`, so that another node may admit the call. */
  readonly isOutage?: boolean;
  /** May be called in a delivery: the hooks get the outcome later. */
  end(status: CallOutcome['status'], error?: string): void;
}
