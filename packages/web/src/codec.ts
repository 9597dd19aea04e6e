/** JSON with binary data, so that the clients of all replicas get what Socket.IO's own parser would send. */
import { isArrayBuffer } from 'node:util/types';

/** Begins the base64 of binary data. A string that begins with it gets a second one. */
const ESCAPE = '\0';

export function encode(message: unknown): Buffer {
  return Buffer.from(JSON.stringify(message, replace));
}

export function decode(data: Uint8Array): unknown {
  return JSON.parse(bufferOf(data).toString(), (_, value: unknown) => {
    if (typeof value !== 'string' || value[0] !== ESCAPE) return value;
    return value[1] === ESCAPE ? value.slice(1) : Buffer.from(value.slice(1), 'base64');
  });
}

function replace(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // A Buffer is read from its parent, because `value` is the result of its `toJSON`.
  const own = ArrayBuffer.isView(this[key]) ? this[key] : value;
  if (ArrayBuffer.isView(own)) return ESCAPE + bufferOf(own).toString('base64');
  if (isArrayBuffer(own)) return ESCAPE + Buffer.from(own).toString('base64');
  return typeof own === 'string' && own[0] === ESCAPE ? ESCAPE + own : own;
}

function bufferOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
