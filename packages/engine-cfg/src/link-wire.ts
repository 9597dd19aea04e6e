/** The data on addresses and links that follows the fixed part of responses to libcfg. */

const ADDRESS = 16;
const LINKS = 8;
const LINK = 520;
const RINGS = 16;
const NAME = 128;
const STATUS = 512;
const PLACE = 256;

const AF_INET = 2;
const AF_INET6 = 10;

/** An address in the format of sockets. */
export interface SocketAddress {
  readonly family: number;
  readonly bytes: Uint8Array;
}

/** Parses an address; undefined if the text is not one. */
export function parseAddress(text: string): SocketAddress | undefined {
  const bytes = new Uint8Array(ADDRESS);
  const parts = text.split('.').map(Number);
  if (/^\d+(\.\d+){3}$/.test(text) && parts.every((part) => part < 256)) {
    bytes.set(parts);
    return { family: AF_INET, bytes };
  }
  if (!URL.canParse(`http://[${text}]`)) return undefined;
  const [head = '', rest] = new URL(`http://[${text}]`).hostname.slice(1, -1).split('::');
  const words = (side: string): number[] =>
    side === '' ? [] : side.split(':').map((word) => parseInt(word, 16));
  const left = words(head);
  const right = words(rest ?? '');
  const all = [...left, ...Array<number>(8 - left.length - right.length).fill(0), ...right];
  const view = new DataView(bytes.buffer);
  all.forEach((word, i) => view.setUint16(2 * i, word));
  return { family: AF_INET6, bytes };
}

/**
 * Encodes the valid addresses that have the family of the first one, because libcfg has one family for all. Undefined
 * without any.
 */
export function addressesTail(
  texts: readonly string[],
): { readonly family: number; readonly count: number; readonly tail: Uint8Array } | undefined {
  const known = texts.flatMap((text) => parseAddress(text) ?? []);
  const family = known[0]?.family;
  if (family === undefined) return undefined;
  const alike = known.filter((each) => each.family === family);
  return { family, count: alike.length, tail: Buffer.concat(alike.map(({ bytes }) => bytes)) };
}

/** A link of this node, and its state to the other nodes. */
export interface Ring {
  readonly link: number;
  /** The address of this node. */
  readonly address: string;
  readonly status: string;
}

export function ringStatusTail(rings: readonly Ring[]): Uint8Array {
  const tail = new Uint8Array(RINGS * (NAME + STATUS));
  rings.forEach(({ link, address, status }, i) => {
    write(tail, i * NAME, NAME, `${link} ${address}`);
    write(tail, RINGS * NAME + i * STATUS, STATUS, status);
  });
  return tail;
}

/** One of the links to a node. */
export interface NodeLink {
  /** The number of the link, from 0 to 7. */
  readonly link: number;
  readonly connected: boolean;
  /** The number of message bytes that fit into one packet, or 0 if that number is not known yet. */
  readonly mtu: number;
  /** The address of this node. With the udp and udpu transports, it is the address of the other node instead. */
  readonly source: string;
  /** The address of the other node. With the udp and udpu transports, it is empty. */
  readonly destination: string;
}

/** The links to a node; none if the nodelist does not have the node. */
export interface NodeLinks {
  readonly reachable: boolean;
  readonly links: readonly NodeLink[];
}

const LINKS_AT = 8;

/** The format is the state of the node in 6 bytes, then a place for each possible link. */
export function linksTail({ reachable, links }: NodeLinks): Uint8Array {
  const tail = new Uint8Array(LINKS_AT + LINKS * LINK);
  const view = new DataView(tail.buffer);
  tail[0] = reachable ? 1 : 0;
  for (const { link, connected, mtu, source, destination } of links) {
    const at = LINKS_AT + link * LINK;
    tail.set([1, connected ? 1 : 0], at);
    view.setUint32(at + 4, mtu, true);
    write(tail, at + 8, PLACE, source);
    write(tail, at + 8 + PLACE, PLACE, destination);
  }
  return tail;
}

/** Decodes the result of {@link linksTail}. */
export function readLinks(tail: Uint8Array): NodeLinks {
  const view = new DataView(tail.buffer, tail.byteOffset, tail.length);
  if (tail.length < LINKS_AT + LINKS * LINK) throw new RangeError(`${tail.length} bytes of links`);
  const links: NodeLink[] = [];
  for (let link = 0; link < LINKS; link++) {
    const at = LINKS_AT + link * LINK;
    if (view.getUint8(at) === 0) continue;
    links.push({
      link,
      connected: view.getUint8(at + 1) !== 0,
      mtu: view.getUint32(at + 4, true),
      source: text(tail, at + 8),
      destination: text(tail, at + 8 + PLACE),
    });
  }
  return { reachable: view.getUint8(0) !== 0, links };
}

function text(bytes: Uint8Array, at: number): string {
  return new TextDecoder().decode(bytes.subarray(at, at + PLACE)).split('\0', 1)[0]!;
}

function write(bytes: Uint8Array, at: number, room: number, text: string): void {
  new TextEncoder().encodeInto(text, bytes.subarray(at, at + room - 1));
}
