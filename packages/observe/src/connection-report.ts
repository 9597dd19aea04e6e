import type { BrokenConnection } from '@coterie/totem';

/** A u32 count; then for each connection u32 from and u32 to. */
const HEADER = 4;
const ENTRY = 8;
/** More than a ring has members. */
const MOST = 1024;

/** What a node tells the others about connections that are broken. */
export function encodeReport(connections: readonly BrokenConnection[]): Uint8Array {
  const told = connections.slice(0, MOST);
  const bytes = new Uint8Array(HEADER + ENTRY * told.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, told.length, true);
  told.forEach(({ from, to }, i) => {
    view.setUint32(HEADER + ENTRY * i, from, true);
    view.setUint32(HEADER + ENTRY * i + 4, to, true);
  });
  return bytes;
}

/** Undefined if the message is invalid. */
export function decodeReport(
  bytes: DataView,
  offset: number,
  length: number,
): readonly BrokenConnection[] | undefined {
  if (length < HEADER) return undefined;
  const count = bytes.getUint32(offset, true);
  if (count > MOST || length < HEADER + ENTRY * count) return undefined;
  return Array.from({ length: count }, (_, i) => {
    const at = offset + HEADER + ENTRY * i;
    return { from: bytes.getUint32(at, true), to: bytes.getUint32(at + 4, true) };
  });
}
