import type { IncomingMessage } from 'node:http';
import { checkIdentity, parsePlainJson, type CallOptions, type Identity } from '@coterie/sdk/define';
import { fromTypedJson } from '@coterie/sdk/portable';
import {
  EXPIRES_HEADER,
  KEY_HEADER,
  LINEARIZABLE_HEADER,
  TYPED_JSON,
  type CallEnvelope,
} from './client/protocol.js';
import { MAX_BODY_BYTES, PEER_TIMEOUT_MS } from './limits.js';
import { Refusal, invalidCall } from './problem.js';
import { BODY_SIZE, REQUEST_TIME } from './refusals.js';

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** @param reserve throws unless there is room for this many more bytes of the body @throws Refusal */
export async function readBody(
  request: IncomingMessage & { body?: unknown },
  reserve: (bytes: number) => void,
): Promise<string> {
  if (request.readableEnded) return parsedBody(request);
  if (request.destroyed) throw new Refusal(400, 'the body is incomplete');
  if (!/^(identity)?$/i.test(request.headers['content-encoding'] ?? ''))
    throw new Refusal(415, 'send the body without a Content-Encoding');
  // A small body usually arrives with its headers, and then needs neither listeners nor a timer.
  const bytes = request.readableLength;
  const isWhole = bytes > 0 && bytes === Number(request.headers['content-length']);
  if (!isWhole || bytes > MAX_BODY_BYTES || request.readableFlowing !== null)
    return awaitBody(request, reserve);
  const body = request.read() as Buffer;
  // Only a request that flows emits `end` and `close`.
  request.resume();
  reserve(bytes);
  return textOf(body);
}

/** @throws Refusal */
async function awaitBody(request: IncomingMessage, reserve: (bytes: number) => void): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let timer: NodeJS.Timeout | undefined;
  let take: (chunk: Buffer) => void;
  try {
    await new Promise((resolve, reject) => {
      take = (chunk) => {
        try {
          if ((bytes += chunk.length) > MAX_BODY_BYTES)
            throw invalidCall(413, `a body has ${MAX_BODY_BYTES} bytes at most`).for(BODY_SIZE);
          reserve(chunk.length);
          chunks.push(chunk);
        } catch (error) {
          // The rest is discarded: a client that still sends would not read the answer of a closed connection.
          request.off('data', take);
          reject(error);
        }
      };
      request
        .on('data', take)
        .on('end', resolve)
        .on('error', () => reject(new Refusal(400, 'the body is incomplete')));
      if (request.complete && !request.isPaused()) return;
      timer = setTimeout(
        () => reject(new Refusal(408, 'the body has not arrived', { connection: 'close' }).for(REQUEST_TIME)),
        PEER_TIMEOUT_MS,
      );
    });
    return textOf(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks));
  } finally {
    clearTimeout(timer);
    request.off('data', take!);
    // A stream keeps its request, whose listeners would keep the body.
    chunks.length = 0;
  }
}

function textOf(body: Buffer): string {
  try {
    return utf8.decode(body);
  } catch {
    throw new Refusal(400, 'the body is not UTF-8');
  }
}

/** The body that a parser of the application has read. @throws Refusal */
function parsedBody(request: IncomingMessage & { body?: unknown }): string {
  if (!hasBody(request)) return '';
  if (request.body === undefined)
    throw new Refusal(500, 'the application has consumed the body: mount the handler before what reads it');
  return JSON.stringify(request.body, (_, value: unknown) => {
    if (typeof value === 'number' && !Number.isFinite(value))
      throw new Refusal(400, 'a number is out of range');
    return value;
  });
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** Arguments in the wrong place, or under a misspelt name, must not become a call without arguments. @throws Refusal */
export function argumentsInUrl(request: IncomingMessage, search: string): string {
  if (hasBody(request)) throw new Refusal(400, 'a GET has no body: use POST, or the parameter args');
  const [parameter, ...others] = search.split('&').filter((each) => each !== '');
  if (parameter === undefined) return '';
  if (others.length > 0 || !/^args(=|$)/.test(parameter))
    throw new Refusal(400, 'the only parameter is args, a JSON array');
  return decoded(parameter.slice('args='.length).replaceAll('+', ' '));
}

/** @throws Refusal */
export function refuseParameters(search: string): void {
  if (search !== '')
    throw new Refusal(
      400,
      'this request takes no parameters in its URL: a POST has its arguments in the body',
    );
}

/** @throws Refusal */
export function decoded(part: string): string {
  try {
    return part.includes('%') ? decodeURIComponent(part) : part;
  } catch {
    throw new Refusal(400, 'the URL is not percent-encoded UTF-8');
  }
}

/**
 * Any content type but the typed client's is read as JSON, because curl and others send that of forms by default.
 * @throws Refusal
 */
export function callOf(text: string, { headers }: IncomingMessage): CallEnvelope {
  if (text.trim() === '') return { args: [] };
  const isTyped = headers['content-type']?.split(';')[0]!.trim().toLowerCase() === TYPED_JSON;
  let value: unknown;
  try {
    value = isTyped ? fromTypedJson(text) : parsePlainJson(text);
  } catch (error) {
    throw new Refusal(400, `the arguments cannot be read: ${(error as Error).message}`);
  }
  if (Array.isArray(value)) return { args: value };
  const { args, auth, idempotencyKey = '', ...unknown } = (value ?? {}) as Partial<CallEnvelope>;
  if (
    !isTyped ||
    !Array.isArray(args) ||
    typeof idempotencyKey !== 'string' ||
    Object.keys(unknown).length > 0
  )
    throw new Refusal(400, 'the arguments are a JSON array, such as ["tea", 2]');
  if (Object.hasOwn(value as object, 'auth')) identityOf(auth);
  return value as CallEnvelope;
}

/** @throws Refusal */
export function identityOf(auth: unknown): Identity {
  try {
    checkIdentity(auth);
    return auth as Identity;
  } catch (error) {
    throw invalidCall(400, (error as Error).message);
  }
}

/** @throws Refusal */
export function isLinearizable({ headers }: IncomingMessage): boolean {
  const value = headers[LINEARIZABLE_HEADER] ?? 'true';
  if (value !== 'true' && value !== 'false')
    throw new Refusal(400, `${LINEARIZABLE_HEADER} must be true or false`);
  return value === 'true';
}

/** @param inBody a key that no header can carry @throws Refusal */
export function idempotencyOf(request: IncomingMessage, inBody: string | undefined): CallOptions | undefined {
  const { [KEY_HEADER]: header, [EXPIRES_HEADER]: expires } = request.headers;
  if (header === undefined && expires === undefined && inBody === undefined) return undefined;
  const lines = request.rawHeaders.filter((name, at) => at % 2 === 0 && name.toLowerCase() === KEY_HEADER);
  if (lines.length + Number(inBody !== undefined) > 1)
    throw new Refusal(400, 'a call has one idempotency key');
  // The header's specification puts the key in quotes, and most clients do not.
  const key = inBody ?? (header as string | undefined)?.replace(/^"(.*)"$/, '$1');
  if (expires === undefined) return key === undefined ? undefined : { idempotencyKey: key };
  if (key === undefined) throw new Refusal(400, `${EXPIRES_HEADER} needs ${KEY_HEADER}`);
  if (!/^\d{1,15}$/.test(String(expires)))
    throw invalidCall(400, `${EXPIRES_HEADER} is a number of milliseconds since 1970`);
  return { idempotencyKey: key, idempotencyExpires: Number(expires) };
}
