import { STATUS_CODES, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import { toPlainJson } from '@coterie/sdk/define';
import { PROBLEM_JSON, TYPED_JSON } from './client/protocol.js';
import { toTypedJson } from './client/typed-json.js';
import { MAX_UNREAD_BYTES, PEER_TIMEOUT_MS } from './limits.js';
import { Refusal, problemOf } from './problem.js';

export const COMMON_HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };

function isTyped({ headers }: IncomingMessage): boolean {
  return headers.accept?.includes(TYPED_JSON) === true;
}

/** In the JSON that the request accepts. */
export function encode(request: IncomingMessage, value: unknown): string {
  return isTyped(request) ? toTypedJson(value) : toPlainJson(value);
}

export function problemText(
  request: IncomingMessage,
  error: unknown,
): readonly [status: number, text: string] {
  const problem = problemOf(error);
  return [problem.status, encode(request, { title: STATUS_CODES[problem.status] ?? 'Error', ...problem })];
}

/** Writes responses, and disconnects peers that do not read them. */
export class Output {
  private unreadBytes = 0;

  value(response: ServerResponse, value: unknown): void {
    this.send(response, 200, encode(response.req, value), {
      'content-type': isTyped(response.req) ? TYPED_JSON : 'application/json',
    });
  }

  problem(response: ServerResponse, error: unknown): void {
    const [status, text] = problemText(response.req, error);
    const own = error instanceof Refusal ? error.headers : {};
    this.send(response, status, text, {
      'content-type': PROBLEM_JSON,
      ...(status === 503 && { 'retry-after': '1' }),
      ...own,
    });
  }

  /** Resolves when the peer has taken the text, or is gone. */
  write(response: ServerResponse, text: string): Promise<void> | undefined {
    return response.destroyed || response.write(text) ? undefined : this.drained(response, text, 'drain');
  }

  private send(response: ServerResponse, status: number, text: string, headers: OutgoingHttpHeaders): void {
    response
      .writeHead(status, { ...COMMON_HEADERS, 'content-length': Buffer.byteLength(text), ...headers })
      .end(text);
    if (!response.destroyed && response.writableLength > response.writableHighWaterMark)
      void this.drained(response, text, 'finish');
  }

  private drained(response: ServerResponse, { length }: string, event: string): Promise<void> {
    return new Promise((resolve) => {
      this.unreadBytes += length;
      const timer = setTimeout(
        () => (response.destroy(), done()),
        this.unreadBytes > MAX_UNREAD_BYTES ? 0 : PEER_TIMEOUT_MS,
      );
      const done = (): void => {
        clearTimeout(timer);
        response.off(event, done).off('close', done);
        this.unreadBytes -= length;
        resolve();
      };
      response.on(event, done).on('close', done);
    });
  }
}
