import type { Client } from './clients.js';
import type { Peer } from './front-end.js';
import { extensionPoint, token } from './token.js';

/** The headers of W3C Trace Context. You can pass this object to OpenTelemetry's propagators as their carrier. */
export interface TraceContext {
  readonly traceparent?: string | undefined;
  readonly tracestate?: string | undefined;
}

/** A call to an engine, as call hooks see it on the caller's node. */
export interface EngineCall {
  readonly engine: string;
  /**
   * The name of the command or query, if the engine was created with `defineEngine`. For other engines, it is the name
   * of the method that handles the request.
   */
  readonly method: string;
  /** The process that made the call. For a call over HTTP, this is the process that runs the HTTP server. */
  readonly caller: Peer;
  /** The end user on whose behalf the caller acts. Handlers receive the same user in `auth`. */
  readonly user: { readonly id: string } | undefined;
  /**
   * A copy of the arguments as they were sent, before any schema was applied. If the engine was not created with
   * `defineEngine`, the only argument is the decoded request.
   *
   * The property is not enumerable, so a hook that logs the call does not log the arguments. It is absent if the
   * request is `confidential`.
   */
  readonly args?: readonly unknown[];
  /**
   * The name of the operator token that authenticated a call over HTTP. Like `user`, this value is supplied by the
   * `caller` process.
   */
  readonly operator?: string;
  /** The caller's trace context, if it has sent a valid one. */
  readonly trace?: TraceContext;
  /**
   * Set if root or the node's own user is reading the node's state or stopping the node. A hook that implements an
   * allow-list should admit these calls.
   */
  readonly essential?: true;
}

/** The outcome of a call, as it is reported to a call hook. */
export interface CallOutcome {
  /**
   * How the call ended. Apart from `ok` and `failed`, the values are:
   * - `refused`: a hook refused the call.
   * - `sent`: the call has no single response, as with a cpg message or a live query.
   * - `unknown`: the call may have taken effect, but its response was lost or its caller has disconnected.
   */
  readonly status: 'ok' | 'failed' | 'refused' | 'sent' | 'unknown';
  /**
   * The error code of a failed call, such as `COTERIE_E_CALL_FAILED` or `CS_ERR_EXIST`, or the reason why a hook
   * refused the call.
   */
  readonly error: string | undefined;
  /** The time in milliseconds from the call's arrival at this node until its outcome. */
  readonly durationMs: number;
}

/**
 * Observes the calls to all engines, and can refuse them. The methods run in the ring's thread, so they must return
 * quickly. They never run during a delivery.
 */
export interface CallHook {
  /**
   * Called for each call, before `check`. It may return a function, which is called once with the outcome. If this
   * method or that function throws, the error is logged and has no other effect.
   */
  observe?(call: EngineCall): ((outcome: CallOutcome) => unknown) | void;
  /**
   * Returns a reason to refuse the call before it is sent, or undefined to admit it. If it throws, the call is refused.
   */
  check?(call: EngineCall): string | undefined;
}
/** The extension point through which a plugin registers a {@link CallHook}. */
export const CallHooks = extensionPoint<CallHook>('@coterie/CallHooks');

/**
 * Runs the call hooks on behalf of an engine whose requests contain calls of their own. A node without call hooks does
 * not provide this port.
 */
export interface CallMonitor {
  /** The reason why this node refuses all calls. It is set if a hook that implements `check` has been stopped. */
  readonly outage?: string | undefined;
  /**
   * Runs the hooks for a new call. Call it in a request handler. Returns undefined if the client is a plugin of this
   * node, because hooks do not see calls from plugins.
   */
  begin(client: Client, call: Omit<EngineCall, 'caller'>): MonitoredCall | undefined;
}
export const CallMonitor = token<CallMonitor>('@coterie/CallMonitor');

export interface MonitoredCall {
  /** The reason why the engine must not run the call, or undefined if the hooks have admitted it. */
  readonly refusal: string | undefined;
  /** Whether the call was refused because of this node's `outage`. If so, another node may admit the call. */
  readonly isOutage?: boolean;
  /**
   * Reports the outcome of the call. You may call this during a delivery, because the hooks receive the outcome later.
   */
  end(status: CallOutcome['status'], error?: string): void;
}
