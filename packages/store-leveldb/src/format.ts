import { crc32 } from 'node:zlib';
import { safeU64, struct, u32, type Codec, type Infer } from '@coterie/sdk';

export const FORMAT = 1;

/**
 * Every commit writes this. LevelDB skips damaged parts of its log and reads its tables unchecked, so the sum has to
 * tell.
 */
export const Seal = struct({ format: u32, sum: u32, commit: safeU64 });
export type Seal = Infer<typeof Seal>;
/** Keys of records have an even length, so none is equal to this one. */
export const SEAL_KEY = Buffer.of(0);

/** UTF-16 keeps every JavaScript string intact, and big-endian keeps their order. */
export function keyBytes(key: string): Buffer {
  return Buffer.from(key, 'utf16le').swap16();
}

export function keyText(bytes: Uint8Array): string {
  return Buffer.from(bytes).swap16().toString('utf16le');
}

export function checksum(key: Uint8Array, value: Uint8Array): number {
  // zlib takes an empty buffer without memory as a request to start over.
  return value.length === 0 ? crc32(key) : crc32(value, crc32(key));
}

export function encode<T>(codec: Codec<T>, value: T): Buffer {
  const bytes = Buffer.allocUnsafe(codec.size(value)).fill(0);
  codec.encode(value, new DataView(bytes.buffer, bytes.byteOffset), 0);
  return bytes;
}

export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T | undefined {
  const decoded = codec.decode(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  return decoded.ok ? decoded.value : undefined;
}
