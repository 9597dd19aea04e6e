import type { Codec } from '../codec/codec.js';

export function decoded<T>(codec: Codec<T>, bytes: Uint8Array): T | undefined {
  const result = codec.decode(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
  return result.ok ? result.value : undefined;
}

/** A struct followed by an optional field. */
export function extended<T extends object, Name extends string, E>(
  base: Codec<T>,
  name: Name,
  extension: Codec<E>,
): Codec<T & { readonly [key in Name]?: E | undefined }> {
  return {
    size(value) {
      const more: E | undefined = value[name];
      return base.size(value) + (more === undefined ? 0 : extension.size(more));
    },
    encode(value, into, offset) {
      const more: E | undefined = value[name];
      const end = base.encode(value, into, offset);
      return more === undefined ? end : extension.encode(more, into, end);
    },
    decode(from, offset, length) {
      const first = base.decode(from, offset, length);
      const size = first.ok ? base.size(first.value) : length;
      if (!first.ok || size >= length) return first;
      const more = extension.decode(from, offset + size, length - size);
      return more.ok ? { ok: true, value: { ...first.value, [name]: more.value } } : more;
    },
  };
}
