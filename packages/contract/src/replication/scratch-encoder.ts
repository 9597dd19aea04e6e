import type { Codec } from '../codec/codec.js';

/**
 * Returns an encoder that reuses one buffer, so each call overwrites the previous result. A buffer per entry would
 * double the state's memory.
 */
export function scratchEncoder<T>(codec: Codec<T>): (entry: T) => Uint8Array {
  let view = new DataView(new ArrayBuffer(0));
  return (entry) => {
    const size = codec.size(entry);
    if (size > view.byteLength) view = new DataView(new ArrayBuffer(size));
    // A codec need not write its padding.
    const bytes = new Uint8Array(view.buffer, 0, size).fill(0);
    codec.encode(entry, view, 0);
    return bytes;
  };
}
