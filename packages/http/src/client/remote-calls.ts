import type { CallOptions } from '@coterie/sdk/define';
import { AttemptTimer } from './attempt-timer.js';
import { backOff, type Nodes } from './nodes.js';
import { fromTypedJson, onAbort, unlessAborted, withController } from './portable.js';
import { EXPIRES_HEADER, KEY_HEADER, LINEARIZABLE_HEADER, SUSPECT_HEADER, UNAVAILABLE } from './protocol.js';
import { randomId } from './random-id.js';
import { RemoteError, aborted, closed, invalid, isSuspect, serialised, unreachable } from './remote-error.js';
import { textsOf } from './server-events.js';
import { Slots } from './slots.js';
import { UserBinding } from './user-binding.js';

/** The key of a call outlasts its timeout by so much, for clocks that differ. */
const EXPIRY_MARGIN_MS = 30_000;
const MAX_TIMEOUT_MS = 12 * 3_600_000;
/**
 * Further calls wait in the client, where their attempts cannot time out. A browser has only six connections for them.
 */
const MAX_IN_FLIGHT = 'document' in globalThis ? 12 : 64;
const MAX_PENDING_CALLS = 100_000;

interface Call {
  readonly name: string;
  readonly body: string;
  /** Undefined if the client generates the key. */
  readonly ownKey: Record<string, string> | undefined;
  /** The headers that every attempt sends. */
  readonly headers: Record<string, string>;
  readonly timeout: number;
  readonly binding: UserBinding;
  /** Aborts when nobody waits for the call any more. */
  readonly signal: AbortSignal;
  /** Whether an attempt may have taken effect. */
  inDoubt: boolean;
  lastFailure: string;
}

/**
 * Makes calls take effect once. Each has a random idempotency key, and goes from node to node with it. The key expires
 * soon after the call's timeout, and the engine refuses an expired one: so it need not keep the keys of all calls for a
 * day.
 */
export class RemoteCalls {
  /** From this machine's clock to the engine's. */
  private clockOffset = 0;
  private pending = 0;
  private readonly timer = new AttemptTimer();
  private readonly slots = new Slots(MAX_IN_FLIGHT);

  constructor(
    private readonly nodes: Nodes,
    private readonly closing: AbortSignal,
  ) {}

  /** @param after the call is sent when this has resolved */
  async call(
    name: string,
    args: readonly unknown[],
    options: CallOptions & { timeout: number },
    after: Promise<unknown> | undefined,
  ): Promise<unknown> {
    if (this.pending >= MAX_PENDING_CALLS)
      throw new RemoteError('COTERIE_E_CLIENT_OVERFLOW', `${MAX_PENDING_CALLS} calls wait already`, false);
    const timeout = Math.min(options.timeout, MAX_TIMEOUT_MS);
    const controller = new AbortController();
    const { signal } = controller;
    const call: Call = {
      name,
      ...requestOf(name, args, options),
      headers: {
        ...traceHeadersOf(options),
        ...(options.linearizable === false && { [LINEARIZABLE_HEADER]: 'false' }),
      },
      timeout,
      binding: new UserBinding(),
      signal,
      inDoubt: false,
      lastFailure: 'it was not sent',
    };
    const end = (): void => controller.abort(new Error('it has not answered'));
    const timer = setTimeout(end, timeout);
    const stops = [onAbort(options.signal, end), onAbort(this.closing, end)];
    this.pending++;
    try {
      // A call that has to wait belongs to the user who has made it.
      if (after !== undefined || this.pending > MAX_IN_FLIGHT)
        call.binding.next(
          await this.nodes
            .currentCredential(signal)
            .catch((error: unknown) => (signal.throwIfAborted(), Promise.reject(error as Error))),
        );
      if (after !== undefined) await unlessAborted(after, signal);
      await this.slots.take(signal);
      return await this.attempts(call).finally(() => this.slots.release());
    } catch (error) {
      if (!signal.aborted || error !== signal.reason) throw error;
      if (this.closing.aborted) throw closed(call.inDoubt);
      if (options.signal?.aborted === true) throw aborted(name, options.signal, call.inDoubt);
      const message = `${name}: no answer within ${timeout / 1000} s: ${call.lastFailure}`;
      throw new RemoteError('COTERIE_E_CALL_TIMEOUT', message, call.inDoubt);
    } finally {
      this.pending--;
      clearTimeout(timer);
      for (const stop of stops) stop();
    }
  }

  /** @throws RemoteError, or the reason of the call's signal */
  private async attempts(call: Call): Promise<unknown> {
    const { nodes } = this;
    const { name, ownKey, signal } = call;
    let headers = ownKey ?? this.newKey(call);
    for (let failures = 0, expiries = 0; ;) {
      const url = await nodes.choose(signal);
      signal.throwIfAborted();
      try {
        return await this.attempt(url, call, headers, Math.floor(failures / nodes.urls.length));
      } catch (thrown) {
        const error = unreachable(url, thrown);
        const { now } = error as { now?: unknown };
        if (ownKey === undefined && error.code === 'COTERIE_E_CALL_INVALID' && typeof now === 'number') {
          this.clockOffset = now - Date.now();
          if (call.inDoubt)
            throw new RemoteError(
              'COTERIE_E_CALL_UNANSWERED',
              `${name}: its key has expired before its answer came`,
              true,
            );
          if (expiries++ > 0) await backOff(expiries - 1, signal);
          headers = this.newKey(call);
        } else if (error.code === UNAVAILABLE) {
          call.inDoubt ||= error.mayHaveTakenEffect;
          if (isSuspect(error)) headers = { ...headers, [SUSPECT_HEADER]: '1' };
          call.lastFailure = error.message;
          if (!signal.aborted) await nodes.failOver(url, ++failures, signal);
        } else {
          const mayHaveTakenEffect =
            error.mayHaveTakenEffect || (call.inDoubt && !(ownKey === undefined && isOfEngine(error)));
          throw Object.assign(error, { mayHaveTakenEffect });
        }
      }
    }
  }

  private newKey({ timeout }: Call): Record<string, string> {
    const expires = Math.ceil(Date.now() + this.clockOffset + timeout + EXPIRY_MARGIN_MS);
    return { [KEY_HEADER]: randomId(), [EXPIRES_HEADER]: `${expires}` };
  }

  private attempt(url: string, call: Call, headers: Record<string, string>, round: number): Promise<unknown> {
    return withController(call.signal, (controller) => {
      const send = async (progressed: () => void): Promise<unknown> => {
        const path = encodeURIComponent(call.name);
        const response = await this.nodes.request(
          url,
          path,
          call.body,
          { ...headers, ...call.headers },
          call.binding,
          controller.signal,
        );
        let text = '';
        for await (const part of textsOf(response)) {
          text += part;
          progressed();
        }
        return fromTypedJson(text);
      };
      return this.timer.time(round, send, () => controller.abort(new Error('it has not answered')));
    });
  }
}

/**
 * Only the engine's answer to an expiring key settles the earlier attempts. A gateway refuses names and rights by
 * itself.
 */
function isOfEngine(error: RemoteError): boolean {
  if (error.code === 'COTERIE_E_CALL_INVALID') return error.cause !== undefined;
  return !error.code.startsWith('COTERIE_E_HTTP_') && error.code !== 'COTERIE_E_CALL_FORBIDDEN';
}

/** @throws RemoteError COTERIE_E_CALL_INVALID */
function requestOf(
  name: string,
  args: readonly unknown[],
  options: CallOptions,
): Pick<Call, 'body' | 'ownKey'> {
  const { auth, idempotencyKey: key, idempotencyExpires: expires } = options;
  if (key !== undefined && !(typeof key === 'string' && key.length > 0 && key.length <= 255))
    throw invalid(`${name}: idempotencyKey must be a string of 1 to 255 characters`);
  const inBody = key !== undefined && !/^[ -~]+$/.test(key);
  const envelope = { args, ...(auth && { auth }), ...(inBody && { idempotencyKey: key }) };
  const body = serialised(name, auth !== undefined || inBody ? envelope : args);
  if (key === undefined) return { body, ownKey: undefined };
  const ownKey = {
    ...(!inBody && { [KEY_HEADER]: `"${key}"` }),
    ...(expires !== undefined && { [EXPIRES_HEADER]: `${expires}` }),
  };
  return { body, ownKey };
}

/** Tracing never fails a call, so this leaves out what `fetch` or a server would refuse. */
function traceHeadersOf({ trace }: CallOptions): Record<string, string> {
  try {
    const { traceparent = '', tracestate = '' } = (typeof trace === 'function' ? trace() : trace) ?? {};
    return Object.fromEntries(
      Object.entries({ traceparent, tracestate }).filter(([, text]) => /^[ -~]{1,512}$/.test(text)),
    );
  } catch {
    return {};
  }
}
