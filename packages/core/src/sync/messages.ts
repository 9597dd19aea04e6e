import type { RingId } from '@coterie/contract';
import { writeRingId } from '@coterie/totem/internal';
import type { StableLine } from './stable-messages.js';
import type { WireOffer } from './wire.js';

/**
 * Ids of the messages in group `sync` (corosync: exec/sync.c). A message has its i32 id at 0 and its i32 size at 8.
 */
export const BARRIER = 0;
export const SERVICE_BUILD = 1;
/** Only Coterie has this message. It travels in a group that corosync has not joined. */
const WIRE = 2;
/** Only Coterie has this message too. */
const QUORUM = 3;
/** Only Coterie has this message too. */
const STABLE = 4;

const RING = 16;
const COUNT = 32;
const SERVICES = 40;
/** The number of entries in the array. The message always has all of them. */
const MAX_SERVICES = 128;
const BARRIER_SIZE = 32;
/**
 * The offset of the former ring's id, which has the layout of {@link RING} and is followed by a u32 sequence number.
 */
const FORMER = 32;
const STABLE_SIZE = 48;
const SERVICE_BUILD_SIZE = SERVICES + 4 * MAX_SERVICES;
/** After the ring and a u32 count come the entries: u32 service, u8 min, u8 max, u8 active, padding. */
const OFFERS = 40;
/** The sender's token timeout: a u32 in the padding before the entries. */
const TOKEN = 36;
const OFFER_SIZE = 8;
const MAX_OFFERS = 1024;
/** After the entries come a u8 length, the sender's release and its inventory. */
const RELEASE = /^[\dA-Za-z.+-]{1,64}$/;

export type SyncMessage =
  | { readonly kind: 'barrier'; readonly ring: RingId }
  | { readonly kind: 'quorum'; readonly ring: RingId }
  | { readonly kind: 'stable'; readonly ring: RingId; readonly line: StableLine }
  | { readonly kind: 'services'; readonly ring: RingId; readonly services: readonly number[] }
  | {
      readonly kind: 'wire';
      readonly ring: RingId;
      readonly offers: WireOffers;
      readonly token?: number;
      readonly release?: string;
      readonly inventory?: Uint8Array;
    };

/** The wire versions that a node supports, by service. */
export type WireOffers = ReadonlyMap<number, WireOffer>;

/**
 * Encodes a barrier, which means that this node has finished the current service. It does not name the service, because
 * barriers are counted.
 */
export function encodeBarrier(ring: RingId): Uint8Array {
  return header(BARRIER, BARRIER_SIZE, ring).bytes;
}

/** Encodes the report that this node finds the ring quorate. */
export function encodeQuorum(ring: RingId): Uint8Array {
  return header(QUORUM, BARRIER_SIZE, ring).bytes;
}

/** Encodes the highest message of the former ring that this node knows to be stable. */
export function encodeStable(ring: RingId, { ring: former, seq }: StableLine): Uint8Array {
  const { bytes, view } = header(STABLE, STABLE_SIZE, ring);
  writeRingId(view, FORMER, former);
  view.setUint32(FORMER + 12, seq, true);
  return bytes;
}

/** Names the services that this node synchronises, in ascending order. */
export function encodeServices(ring: RingId, services: readonly number[]): Uint8Array {
  const { bytes, view } = header(SERVICE_BUILD, SERVICE_BUILD_SIZE, ring);
  view.setUint32(COUNT, services.length, true);
  services.forEach((service, index) => view.setInt32(SERVICES + 4 * index, service, true));
  return bytes;
}

/** Encodes the wire versions of this node's engines. @param token its token timeout in milliseconds, or 0 to omit it */
export function encodeWire(
  ring: RingId,
  offers: WireOffers,
  token: number = 0,
  release: string = '',
  inventory: Uint8Array = new Uint8Array(),
): Uint8Array {
  const text = new TextEncoder().encode(RELEASE.test(release) ? release : '');
  const trailer = text.length + inventory.length > 0 ? [text.length, ...text, ...inventory] : [];
  const { bytes, view } = header(WIRE, OFFERS + OFFER_SIZE * offers.size + trailer.length, ring);
  view.setUint32(COUNT, offers.size, true);
  view.setUint32(TOKEN, token, true);
  let at = OFFERS;
  for (const [service, { min, max, active }] of offers) {
    view.setUint32(at, service, true);
    view.setUint8(at + 4, min);
    view.setUint8(at + 5, max);
    view.setUint8(at + 6, active ? 1 : 0);
    at += OFFER_SIZE;
  }
  bytes.set(trailer, at);
  return bytes;
}

/** Returns the decoded message, or the reason why it is invalid. */
export function decodeSync(bytes: DataView, offset: number, length: number): SyncMessage | string {
  if (length < BARRIER_SIZE) return 'short';
  const id = bytes.getInt32(offset, true);
  const ring = readRing(bytes, offset + RING);
  if (id === BARRIER) return { kind: 'barrier', ring };
  if (id === QUORUM) return { kind: 'quorum', ring };
  if (id === STABLE) {
    if (length < STABLE_SIZE) return 'short number of a message';
    const line = { ring: readRing(bytes, offset + FORMER), seq: bytes.getUint32(offset + FORMER + 12, true) };
    return { kind: 'stable', ring, line };
  }
  if (id === WIRE) return decodeWire(bytes, offset, length, ring);
  if (id !== SERVICE_BUILD) return `unknown id ${id}`;
  if (length < SERVICE_BUILD_SIZE) return 'short service list';
  const count = bytes.getUint32(offset + COUNT, true);
  if (count > MAX_SERVICES) return `${count} services`;
  const services: number[] = [];
  for (let i = 0; i < count; i++) services.push(bytes.getInt32(offset + SERVICES + 4 * i, true));
  return { kind: 'services', ring, services };
}

function decodeWire(bytes: DataView, offset: number, length: number, ring: RingId): SyncMessage | string {
  if (length < OFFERS) return 'short list of versions';
  const count = bytes.getUint32(offset + COUNT, true);
  if (count > MAX_OFFERS || length < OFFERS + OFFER_SIZE * count) return `${count} versions`;
  const offers = new Map<number, WireOffer>();
  for (let i = 0; i < count; i++) {
    const at = offset + OFFERS + OFFER_SIZE * i;
    const min = bytes.getUint8(at + 4);
    const max = bytes.getUint8(at + 5);
    if (min === 0 || min > max) return `versions ${min} to ${max}`;
    offers.set(bytes.getUint32(at, true), { min, max, active: bytes.getUint8(at + 6) !== 0 });
  }
  const token = bytes.getUint32(offset + TOKEN, true);
  const trailer = offset + OFFERS + OFFER_SIZE * count;
  const end = offset + length;
  const release = readRelease(bytes, trailer, end);
  const rest = trailer === end ? end : trailer + 1 + bytes.getUint8(trailer);
  const inventory = rest < end && new Uint8Array(bytes.buffer, bytes.byteOffset + rest, end - rest).slice();
  return {
    kind: 'wire',
    ring,
    offers,
    ...(token > 0 && { token }),
    ...(release && { release }),
    ...(inventory && { inventory }),
  };
}

/** An invalid release counts as a missing one, and does not invalidate the message. */
function readRelease(bytes: DataView, at: number, end: number): string | undefined {
  if (at === end || at + 1 + bytes.getUint8(at) > end) return undefined;
  const text = String.fromCharCode(
    ...new Uint8Array(bytes.buffer, bytes.byteOffset + at + 1, bytes.getUint8(at)),
  );
  return RELEASE.test(text) ? text : undefined;
}

function header(id: number, size: number, ring: RingId) {
  const bytes = new Uint8Array(size);
  const view = new DataView(bytes.buffer);
  view.setInt32(0, id, true);
  view.setInt32(8, size, true);
  writeRingId(view, RING, ring);
  return { bytes, view };
}

function readRing(view: DataView, at: number): RingId {
  const sequence = view.getUint32(at + 8, true) * 2 ** 32 + view.getUint32(at + 4, true);
  return { representative: view.getUint32(at, true), sequence };
}
