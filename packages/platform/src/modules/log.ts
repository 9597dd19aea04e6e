import type { EntryKind } from './replay.js';

/** Only address space is reserved, which `ulimit -v` counts. Modules beyond this size are loaded from their files. */
const MAX_BYTES = 128 * 1024 * 1024;
const LENGTH_BYTES = 4;

interface Growable extends SharedArrayBuffer {
  grow(bytes: number): void;
}

export function logMemory(): SharedArrayBuffer {
  return Reflect.construct(SharedArrayBuffer, [LENGTH_BYTES, { maxByteLength: MAX_BYTES }]) as Growable;
}

/**
 * An append-only log in shared memory, with one writer. Its first word counts the bytes of the entries that follow. An
 * entry is a line of JSON, `[kind, key, value, length]`, and a body of that length.
 */
export class ModuleLog {
  private readonly keys = new Set<string>();
  private readonly length: Uint32Array;

  constructor(readonly memory: SharedArrayBuffer) {
    this.length = new Uint32Array(memory, 0, 1);
  }

  /** The first entry for a key counts. */
  add(
    kind: EntryKind,
    key: string,
    value: string,
    source: string | ArrayBuffer | ArrayBufferView = '',
  ): void {
    const { keys, memory } = this;
    if (keys.size === keys.add(kind + key).size) return;
    const bodyBytes = typeof source === 'string' ? Buffer.byteLength(source) : source.byteLength;
    const header = `${JSON.stringify([kind, key, value, bodyBytes])}\n`;
    const [start, bytes] = [memory.byteLength, Buffer.byteLength(header) + bodyBytes];
    if (start + bytes > MAX_BYTES) return;
    (memory as Growable).grow(start + bytes);
    const entry = Buffer.from(memory, start, bytes);
    const at = entry.write(header);
    if (typeof source === 'string') entry.write(source, at);
    else if (ArrayBuffer.isView(source))
      entry.set(new Uint8Array(source.buffer, source.byteOffset, bodyBytes), at);
    else entry.set(new Uint8Array(source), at);
    Atomics.add(this.length, 0, bytes);
  }
}
