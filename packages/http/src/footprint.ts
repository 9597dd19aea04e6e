/* Upper estimates of the memory that requests hold, in all threads of a node. docs/building/http.md states them. */
import type { IncomingMessage } from 'node:http';
import type { Identity } from '@coterie/sdk/define';
import { toTypedJson } from '@coterie/sdk/portable';

const KIB = 1024;
/** A connection with its parser, its request and its response. */
export const CONNECTION_BYTES = 16 * KIB;
export const CALL_BYTES = 8 * KIB;
export const CHUNK_BYTES = 256;
export const STREAM_BYTES = 8 * KIB;
export const SUBSCRIPTION_BYTES = 6 * KIB;
/** Text is held as bytes, as a string, as parsed values, and as the line for the engine. */
export const TEXT_FACTOR = 6;
/** What an array, an object or an item of either adds when it is parsed. */
const VALUE_BYTES = 48;
const HEADER_BYTES = 100;

/** A request that is kept, with its headers and with a body that the application has parsed. */
export function requestBytes({
  rawHeaders,
  url = '',
  headers,
  body,
}: IncomingMessage & { body?: unknown }): number {
  const headerBytes = rawHeaders.reduce((sum, text) => sum + 2 * text.length + HEADER_BYTES, 2 * url.length);
  return (
    CONNECTION_BYTES +
    headerBytes +
    (body === undefined ? 0 : TEXT_FACTOR * Number(headers['content-length'] ?? 0))
  );
}

/** What parsing this JSON adds to its text: `[{},{}]` grows twentyfold. */
export function parsedBytes(json: string): number {
  let values = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (char === '\\') at++;
    else if (char === '"') isInString = !isInString;
    else if (!isInString && (char === ',' || char === '{' || char === '[')) values += char === ',' ? 0.5 : 1;
  }
  return values * VALUE_BYTES;
}

export function identityBytes(auth: Identity | undefined): number {
  if (auth === undefined) return 0;
  const json = toTypedJson(auth);
  return TEXT_FACTOR * json.length + parsedBytes(json);
}
