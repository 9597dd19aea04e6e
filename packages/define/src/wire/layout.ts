import { type Codec, type Infer, safeU64, struct } from '@coterie/contract';

/** Caches a Buffer for each view: messages arrive in a few blocks of pooled memory. */
const buffers = new WeakMap<DataView, Buffer>();

export function bufferOf(view: DataView): Buffer {
  let buffer = buffers.get(view);
  if (buffer === undefined)
    buffers.set(view, (buffer = Buffer.from(view.buffer, view.byteOffset, view.byteLength)));
  return buffer;
}

/** The fields of `head`, and then UTF-8 to the end of the message. */
export function withText<H extends object>(head: Codec<H>, blank: H): Codec<H & { readonly text: string }> {
  const size = head.size(blank);

  return {
    size: ({ text }) => size + Buffer.byteLength(text),
    encode(value, into, offset) {
      const at = head.encode(value, into, offset);
      return at + bufferOf(into).write(value.text, at);
    },
    decode(from, offset, length) {
      const decoded = head.decode(from, offset, length);
      if (!decoded.ok) return decoded;
      const value = decoded.value as H & { text: string };
      value.text = bufferOf(from).toString('utf8', offset + size, offset + length);
      return { ok: true, value };
    },
  };
}

/** Gives the fields of a layout their meaning in one message. @param read throws for fields that are invalid */
export function named<L, T>(layout: Codec<L>, write: (value: T) => L, read: (fields: L) => T): Codec<T> {
  return {
    size: (value) => layout.size(write(value)),
    encode: (value, into, offset) => layout.encode(write(value), into, offset),
    decode(from, offset, length) {
      const decoded = layout.decode(from, offset, length);
      if (!decoded.ok) return decoded;
      try {
        return { ok: true, value: read(decoded.value) };
      } catch (error) {
        return { ok: false, reason: (error as Error).message };
      }
    },
  };
}

/** The layout of all messages between a client and its node, and of the bodies of all steps. */
export const Slots = withText(struct({ first: safeU64, second: safeU64 }), { first: 0, second: 0 });
export type Slots = Infer<typeof Slots>;

export function slots(first = 0, second = 0, text = ''): Slots {
  return { first, second, text };
}

/** Returns the codec of a message that has the layout {@link Slots}. */
export function inSlots<T>(write: (value: T) => Slots, read: (fields: Slots) => T): Codec<T> {
  return named(Slots, write, read);
}

/** A message that says nothing but its id. */
export const Signal: Codec<undefined> = inSlots(
  () => slots(),
  () => undefined,
);
