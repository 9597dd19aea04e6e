/*
 * The memory that requests hold, in all threads of a node. `npm run bench -- http
 * --parts memory` measures it.
 */
import type { IncomingMessage } from 'node:http';
import type { Identity } from '@coterie/sdk/define';
import { toTypedJson } from '@coterie/sdk/portable';

const KIB = 1024;
/** A connection with its parser, its request and its response. */
export const CONNECTION_BYTES = 16 * KIB;
export const CALL_BYTES = 8 * KIB;
export const CHUNK_BYTES = 256;
const STREAM_BYTES = 7 * KIB;
/** What OpenSSL and its buffers add to a connection. */
const TLS_BYTES = 52 * KIB;
/** The timers and listeners that follow a credential. */
export const HOLD_BYTES = 2 * KIB;
/** A request that is kept after its response, with the object of its socket. */
export const ANSWERED_REQUEST_BYTES = 6 * KIB;
const SUBSCRIPTION_BYTES = 5.5 * KIB;
/** Text is held as bytes, as a string, as parsed values, and as the line for the engine. */
export const TEXT_FACTOR = 6;
/** What an array, an object or an item of either adds when it is parsed. */
const VALUE_BYTES = 48;
const HEADER_BYTES = 60;

/** The headers of a request, and a body that the application has parsed. */
export function requestBytes({
  rawHeaders,
  url = '',
  headers,
  body,
}: IncomingMessage & { body?: unknown }): number {
  const headerBytes = rawHeaders.reduce((sum, text) => sum + text.length + HEADER_BYTES, 2 * url.length);
  return headerBytes + (body === undefined ? 0 : TEXT_FACTOR * Number(headers['content-length'] ?? 0));
}

export function streamBytes(request: IncomingMessage): number {
  const { encrypted = false } = request.socket as { encrypted?: boolean };
  return CONNECTION_BYTES + STREAM_BYTES + (encrypted ? TLS_BYTES : 0) + requestBytes(request);
}

/**
 * The client and the engine each keep the identity as text. Parsed arguments count twice, because the budget expects
 * only half of a stream on this thread's heap.
 */
export function subscriptionBytes(identity: string, args: string): number {
  return SUBSCRIPTION_BYTES + 2 * textBytes(identity) + TEXT_FACTOR * args.length + 2 * parsedBytes(args);
}

/** One character beyond Latin-1 makes V8 use two bytes for each. */
function textBytes(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

/** What parsing this JSON adds to its text: `[{},{}]` grows twentyfold. */
export function parsedBytes(json: string): number {
  let values = 0;
  let isInString = false;
  const hasEscapes = json.includes('\\');
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (char === '"' && !hasEscapes) {
      // Most of a body is in its strings, and the next quotation mark ends this one.
      at = json.indexOf('"', at + 1);
      if (at < 0) break;
    } else if (char === '\\') at++;
    else if (char === '"') isInString = !isInString;
    else if (!isInString && (char === ',' || char === '{' || char === '[')) values += char === ',' ? 0.5 : 1;
  }
  return values * VALUE_BYTES;
}

/** @param copies how often its text is held */
export function identityBytes(auth: Identity | undefined, copies = TEXT_FACTOR / 2): number {
  if (auth === undefined) return 0;
  const json = toTypedJson(auth);
  return copies * textBytes(json) + parsedBytes(json);
}
