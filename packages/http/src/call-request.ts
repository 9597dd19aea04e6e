import type { IncomingMessage } from 'node:http';
import { parsePlainJson, type CallOptions } from '@coterie/sdk/define';
import { EXPIRES_HEADER, KEY_HEADER, TYPED_JSON } from './client/protocol.js';
import { fromTypedJson } from './client/typed-json.js';
import { MAX_BODY_BYTES, PEER_TIMEOUT_MS } from './limits.js';
import { Refusal } from './problem.js';

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** @param reserve throws unless there is room for so many more bytes @throws Refusal */
export async function readBody(
  request: IncomingMessage & { body?: unknown },
  reserve: (bytes: number) => void,
): Promise<string> {
  // A parser of the application has read it.
  if (request.readableEnded) return request.body === undefined ? '' : JSON.stringify(request.body);
  const chunks: Buffer[] = [];
  let bytes = 0;
  let timer: NodeJS.Timeout | undefined;
  await new Promise((resolve, reject) => {
    const take = (chunk: Buffer): void => {
      try {
        if ((bytes += chunk.length) > MAX_BODY_BYTES)
          throw new Refusal(413, `a body has ${MAX_BODY_BYTES} bytes at most`);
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
    timer = setTimeout(
      () => reject(new Refusal(408, 'the body has not arrived', { connection: 'close' })),
      PEER_TIMEOUT_MS,
    );
  }).finally(() => clearTimeout(timer));
  try {
    return utf8.decode(Buffer.concat(chunks));
  } catch {
    throw new Refusal(400, 'the body is not UTF-8');
  }
}

/** Any content type but the typed client's is read as JSON, because curl and others send that of forms by default. @throws Refusal */
export function argumentsOf(text: string, { headers }: IncomingMessage): unknown[] {
  if (text.trim() === '') return [];
  let args: unknown;
  try {
    args = headers['content-type'] === TYPED_JSON ? fromTypedJson(text) : parsePlainJson(text);
  } catch (error) {
    throw new Refusal(400, `the arguments cannot be read: ${(error as Error).message}`);
  }
  if (!Array.isArray(args)) throw new Refusal(400, 'the arguments are a JSON array, such as ["tea", 2]');
  return args;
}

/** @throws Refusal */
export function idempotencyOf({ headers }: IncomingMessage): CallOptions | undefined {
  const { [KEY_HEADER]: key, [EXPIRES_HEADER]: expires } = headers;
  if (typeof key !== 'string') return undefined;
  if (expires !== undefined && !/^\d{1,15}$/.test(String(expires)))
    throw new Refusal(400, `${EXPIRES_HEADER} is a number of milliseconds since 1970`);
  // The header's specification puts the key in quotes, and most clients do not.
  return {
    idempotencyKey: key.replace(/^"(.*)"$/, '$1'),
    idempotencyExpires: expires === undefined ? undefined : Number(expires),
  };
}
