import { CoterieError, type NodeId } from '@coterie/contract';
import type { Deliver } from '../evs.js';
import type { DropReason } from '../wire/drop-reason.js';

/**
 * Encodes the prefix of a message to one group: the number of groups (u16), the length of each name (u16), and the
 * names.
 */
export function encodeGroupPrefix(group: string): Uint8Array {
  const name = new TextEncoder().encode(group);
  const prefix = new Uint8Array(4 + name.length);
  const view = new DataView(prefix.buffer);
  view.setUint16(0, 1, true);
  view.setUint16(2, name.length, true);
  prefix.set(name, 4);
  return prefix;
}

interface Membership {
  readonly name: Uint8Array;
  readonly complete: boolean;
  readonly deliver: Deliver;
}

/** The process groups that this node has joined. Each message goes to those of them that its prefix names. */
export class Groups {
  private readonly joined: Membership[] = [];
  private readonly prefixes = new Map<string, Uint8Array>();

  /**
   * @param group 1 to 65535 bytes in UTF-8
   * @param complete whether a cut message is delivered to all members or to none: see {@link CutMessage}
   * @throws CoterieError COTERIE_E_GROUP_JOINED if the node has joined it before
   */
  join(group: string, deliver: Deliver, complete = false): void {
    const name = new TextEncoder().encode(group);
    if (this.joined.some((other) => Buffer.compare(other.name, name) === 0)) {
      throw new CoterieError('COTERIE_E_GROUP_JOINED', `process group "${group}" has been joined already`);
    }
    this.joined.push({ name, deliver, complete });
  }

  /** Returns the cached prefix for this group. This node need not have joined the group. */
  prefix(group: string): Uint8Array {
    let prefix = this.prefixes.get(group);
    if (prefix === undefined) {
      prefix = encodeGroupPrefix(group);
      this.prefixes.set(group, prefix);
    }
    return prefix;
  }

  /**
   * Delivers a message, without its prefix, to the joined groups that it names. Returns 'pg_group' if the prefix is
   * malformed.
   * @param again whether the sender will resend the message, so that `complete` groups skip this copy
   */
  dispatch(
    from: NodeId,
    view: DataView,
    offset: number,
    length: number,
    again = false,
  ): DropReason | undefined {
    const prefix = prefixSize(view, offset, length);
    if (prefix === undefined) return 'pg_group';
    const count = view.getUint16(offset, true);
    for (let i = 0; i < this.joined.length; i++) {
      const { name, deliver, complete } = this.joined[i]!;
      if (again && complete) continue;
      if (names(view, offset, count, name)) deliver(from, view, offset + prefix, length - prefix);
    }
    return undefined;
  }

  /** Returns whether the message is for a `complete` group. */
  isForComplete(message: Uint8Array): boolean {
    const view = new DataView(message.buffer, message.byteOffset, message.length);
    if (prefixSize(view, 0, message.length) === undefined) return false;
    const count = view.getUint16(0, true);
    return this.joined.some(({ name, complete }) => complete && names(view, 0, count, name));
  }
}

/** Returns the size of a message's prefix in bytes, or undefined if the message is truncated. */
function prefixSize(view: DataView, offset: number, length: number): number | undefined {
  if (length < 2) return undefined;
  const count = view.getUint16(offset, true);
  let size = 2 + 2 * count;
  if (size > length) return undefined;
  for (let i = 0; i < count; i++) size += view.getUint16(offset + 2 + 2 * i, true);
  return size > length ? undefined : size;
}

/** Returns whether `name` is among the `count` groups of the prefix at `offset`. */
function names(view: DataView, offset: number, count: number, name: Uint8Array): boolean {
  let at = offset + 2 + 2 * count;
  for (let i = 0; i < count; i++) {
    const length = view.getUint16(offset + 2 + 2 * i, true);
    if (length === name.length && hasBytes(view, at, name)) return true;
    at += length;
  }
  return false;
}

function hasBytes(view: DataView, offset: number, bytes: Uint8Array): boolean {
  for (let i = 0; i < bytes.length; i++) {
    if (view.getUint8(offset + i) !== bytes[i]) return false;
  }
  return true;
}
