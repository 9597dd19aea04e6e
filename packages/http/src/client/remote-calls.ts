import type { CallOptions } from '@coterie/sdk/define';
import type { Nodes } from './nodes.js';
import { EXPIRES_HEADER, KEY_HEADER, SUSPECT_HEADER } from './protocol.js';
import { RemoteError, UNAVAILABLE, failureOf, isSuspect, unreachable } from './remote-error.js';
import { fromTypedJson, toTypedJson } from './typed-json.js';

/** A node that has not answered by then is left for the next one. It doubles with each round. */
const ATTEMPT_TIMEOUT_MS = 2000;
/** The key of a call outlasts its timeout by so much, for clocks that differ. */
const EXPIRY_MARGIN_MS = 30_000;
/** A timer may fire early by less than this, which is no time for a retry. */
const TIMER_SLACK_MS = 5;
const MAX_TIMEOUT_MS = 12 * 3_600_000;

/**
 * Makes calls take effect once. Each has a random idempotency key, and goes from node to node with it. The key expires soon after
 * the call's timeout, and the engine refuses an expired one: so it need not keep the keys of all calls for a day.
 */
export class RemoteCalls {
  /** From this machine's clock to the engine's. */
  private clockOffset = 0;
  private readonly attempts = new Set<AbortController>();
  private closed = false;

  constructor(private readonly nodes: Nodes) {}

  async call(
    name: string,
    args: readonly unknown[],
    options: CallOptions & { timeout: number },
  ): Promise<unknown> {
    const { nodes } = this;
    const { signal, idempotencyKey } = options;
    const timeout = Math.min(options.timeout, MAX_TIMEOUT_MS);
    const body = serialised(name, args);
    const deadline = performance.now() + timeout;
    let headers = this.headersOf(idempotencyKey, timeout);
    let inDoubt = false;
    let last = '';
    for (let failures = 0; ;) {
      const left = deadline - performance.now();
      if (this.closed) throw new RemoteError('COTERIE_E_CLIENT_CLOSED', 'the client was closed', inDoubt);
      if (signal?.aborted)
        throw new RemoteError(
          'COTERIE_E_CALL_ABORTED',
          `${name}: the call was aborted`,
          inDoubt,
          signal.reason,
        );
      if (left <= (failures > 0 ? TIMER_SLACK_MS : 0))
        throw new RemoteError(
          'COTERIE_E_CALL_TIMEOUT',
          `${name}: no answer within ${timeout / 1000} s: ${last}`,
          inDoubt,
        );
      const url = nodes.current;
      const limit = Math.min(left, ATTEMPT_TIMEOUT_MS * 2 ** Math.floor(failures / nodes.urls.length));
      try {
        return await this.attempt(url + encodeURIComponent(name), body, headers, limit, signal);
      } catch (thrown) {
        const error = unreachable(url, thrown);
        const { now } = error as { now?: unknown };
        if (error.code === 'COTERIE_E_CALL_INVALID' && typeof now === 'number') {
          this.clockOffset = now - Date.now();
          if (inDoubt)
            throw new RemoteError(
              'COTERIE_E_CALL_UNANSWERED',
              `${name}: its key has expired before its answer came`,
              true,
            );
          headers = this.headersOf(idempotencyKey, timeout);
        } else if (error.code === UNAVAILABLE) {
          inDoubt ||= error.mayHaveTakenEffect;
          if (isSuspect(error)) headers = { ...headers, [SUSPECT_HEADER]: '1' };
          last = error.message;
          if (!signal?.aborted) await nodes.failOver(url, ++failures);
        } else {
          // Only the engine's answer to an expiring key settles the earlier attempts.
          const settles = idempotencyKey === undefined && error.code !== 'COTERIE_E_HTTP_REFUSED';
          throw Object.assign(error, {
            mayHaveTakenEffect: error.mayHaveTakenEffect || (inDoubt && !settles),
          });
        }
      }
    }
  }

  close(): void {
    this.closed = true;
    for (const attempt of this.attempts) attempt.abort();
  }

  private headersOf(key: string | undefined, timeout: number): Record<string, string> {
    if (key === undefined) {
      const random = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(15))));
      return {
        [KEY_HEADER]: random,
        [EXPIRES_HEADER]: `${Math.ceil(Date.now() + this.clockOffset + timeout + EXPIRY_MARGIN_MS)}`,
      };
    }
    if (/^[ -~]{1,255}$/.test(key)) return { [KEY_HEADER]: `"${key}"` };
    throw new RemoteError(
      'COTERIE_E_CALL_INVALID',
      'an idempotency key has 1 to 255 printable ASCII characters',
      false,
    );
  }

  private async attempt(
    url: string,
    body: string,
    headers: Record<string, string>,
    limitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<unknown> {
    const controller = new AbortController();
    const abort = (): void => controller.abort(new Error('it has not answered'));
    const timer = setTimeout(abort, limitMs);
    signal?.addEventListener('abort', abort);
    this.attempts.add(controller);
    try {
      const response = await this.nodes.request(url, body, headers, controller.signal);
      if (!response.ok) throw await failureOf(response);
      return fromTypedJson(await response.text());
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
      this.attempts.delete(controller);
    }
  }
}

/** @throws RemoteError COTERIE_E_CALL_INVALID */
export function serialised(name: string, args: readonly unknown[]): string {
  try {
    return toTypedJson(args);
  } catch (cause) {
    throw new RemoteError('COTERIE_E_CALL_INVALID', `${name}: ${(cause as Error).message}`, false, cause);
  }
}
