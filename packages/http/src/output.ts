import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Limit, Refusals } from '@coterie/sdk';
import { toPlainJson } from '@coterie/sdk/define';
import { toTypedJson } from '@coterie/sdk/portable';
import { PROBLEM_JSON, TYPED_JSON } from './client/protocol.js';
import { MAX_UNREAD_EVENT_BYTES, PEER_TIMEOUT_MS } from './limits.js';
import { Refusal, problemOf } from './problem.js';
import { SLOW_READER, UNREAD_MEMORY } from './refusals.js';

export const COMMON_HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };

function isTyped({ headers }: IncomingMessage): boolean {
  return headers.accept?.includes(TYPED_JSON) === true;
}

/** In the JSON that the request accepts. */
export function encode(request: IncomingMessage, value: unknown): string {
  return isTyped(request) ? toTypedJson(value) : toPlainJson(value);
}

/** The texts of the results and events that many streams send, in plain and in typed JSON. */
const sharedTexts = { plain: new WeakMap<object, string>(), typed: new WeakMap<object, string>() };

/** Like {@link encode}, but serialises each object only once. Nobody may change the value. */
export function encodeShared(request: IncomingMessage, value: unknown): string {
  if (typeof value !== 'object' || value === null) return encode(request, value);
  const texts = isTyped(request) ? sharedTexts.typed : sharedTexts.plain;
  let text = texts.get(value);
  if (text === undefined) texts.set(value, (text = encode(request, value)));
  return text;
}

export function problemText(
  request: IncomingMessage,
  error: unknown,
  isOperator: boolean,
): readonly [status: number, text: string] {
  const problem = problemOf(error, isOperator);
  // An import of this module would load all of undici, in every program.
  const { STATUS_CODES } = process.getBuiltinModule('node:http');
  return [problem.status, encode(request, { title: STATUS_CODES[problem.status] ?? 'Error', ...problem })];
}

/** A peer has yet to take what was written to it. */
interface Stall {
  readonly written: string;
  /** The results by their live query, and each other text by a key of its own. */
  readonly queue: Map<unknown, string>;
  /** The part of the queue that no later text replaces. */
  eventChars: number;
  /** What is written and queued. */
  chars: number;
  end(): void;
}

/** Writes responses, and disconnects peers that do not read them. */
export class Output {
  /**
   * The peer that has stalled for the longest time comes first, and is the first to go when all together have too much.
   */
  private readonly stalls = new Map<ServerResponse, Stall>();
  private unreadChars = 0;

  constructor(
    private readonly maxUnreadChars: number,
    private readonly refusals?: Refusals,
  ) {}

  value(response: ServerResponse, value: unknown): void {
    this.send(response, 200, encode(response.req, value), {
      'content-type': isTyped(response.req) ? TYPED_JSON : 'application/json',
    });
  }

  problem(response: ServerResponse, error: unknown, isOperator: boolean): void {
    const [status, text] = problemText(response.req, error, isOperator);
    const own = error instanceof Refusal ? error.headers : {};
    this.send(response, status, text, {
      'content-type': PROBLEM_JSON,
      ...(status === 503 && { 'retry-after': '1' }),
      ...own,
    });
  }

  /** Writes to a stream, or queues the text until its peer has taken the earlier ones. */
  write(response: ServerResponse, text: string): void {
    const stall = this.stalls.get(response);
    if (stall === undefined) {
      if (!response.destroyed && !response.write(text)) this.stall(response, text, 'drain');
    } else if ((stall.eventChars += text.length) > MAX_UNREAD_EVENT_BYTES)
      this.disconnect(response, SLOW_READER);
    else {
      stall.queue.set(Symbol(), text);
      this.charge(stall, text.length);
    }
  }

  /** As {@link write}, for a text that makes the queued one with the same key obsolete. */
  replace(response: ServerResponse, text: string, key = ''): void {
    const stall = this.stalls.get(response);
    if (stall === undefined) return this.write(response, text);
    const obsolete = stall.queue.get(key) ?? '';
    const next = stall.written.endsWith(text) ? '' : text;
    if (next === '') stall.queue.delete(key);
    else stall.queue.set(key, next);
    this.charge(stall, next.length - obsolete.length);
  }

  private send(response: ServerResponse, status: number, text: string, headers: OutgoingHttpHeaders): void {
    response
      .writeHead(status, { ...COMMON_HEADERS, 'content-length': Buffer.byteLength(text), ...headers })
      .end(text);
    if (!response.destroyed && response.writableLength > response.writableHighWaterMark)
      this.stall(response, text, 'finish');
  }

  private stall(response: ServerResponse, written: string, event: string): void {
    const timer = setTimeout(() => this.disconnect(response, SLOW_READER), PEER_TIMEOUT_MS);
    const resume = (): void => {
      stall.end();
      if (stall.queue.size > 0 && !response.writableEnded)
        this.write(response, [...stall.queue.values()].join(''));
    };
    const end = (): void => {
      clearTimeout(timer);
      response.off(event, resume).off('close', end);
      this.stalls.delete(response);
      this.unreadChars -= stall.chars;
    };
    const stall: Stall = { written, queue: new Map(), eventChars: 0, chars: 0, end };
    response.on(event, resume).on('close', end);
    this.stalls.set(response, stall);
    this.charge(stall, written.length);
  }

  private charge(stall: Stall, chars: number): void {
    stall.chars += chars;
    this.unreadChars += chars;
    while (this.unreadChars > this.maxUnreadChars)
      this.disconnect(this.stalls.keys().next().value!, UNREAD_MEMORY);
  }

  private disconnect(response: ServerResponse, limit: Limit): void {
    this.refusals?.report(limit);
    this.stalls.get(response)?.end();
    response.destroy();
  }
}
