import {
  array,
  type Codec,
  empty,
  i32,
  type Infer,
  list,
  message,
  packed,
  rest,
  type RingId,
  safeU64,
  slot,
  struct,
  u32,
  u8,
} from '@coterie/contract';
import type { LeaseReport } from './forgotten-leases.js';
import { MAX_SIGHTINGS } from './non-voters.js';
import type { StableLine } from './stable-messages.js';
import type { WireOffer } from './wire.js';

/** Ids of the messages in group `sync` (corosync: exec/sync.c). */
export const BARRIER = 0;
export const SERVICE_BUILD = 1;
/** Only Coterie has this message. It travels in a group that corosync has not joined. */
const WIRE = 2;
/** Only Coterie has this message too. */
const QUORUM = 3;
/** Only Coterie has this message too. */
const STABLE = 4;
/** Only Coterie has these three reports about leases. */
const STARTED = 5;
const SERVING = 6;
const NON_VOTERS = 7;

const Ring = packed({ representative: u32, sequence: safeU64 });
const Header = message({ id: slot(i32), size: slot(i32), ring: Ring });
/** The message always has all 128 entries of the array. */
const Services = struct({ count: slot(u32), services: array(i32, 128, 'count') });
const Stable = packed({ ring: Ring, seq: u32 });
const Serving = struct({ count: u32, voters: list(u32, 'count') });
const Sighting = packed({ node: u32, ring: safeU64, mayHold: u8 });
const Sightings = struct({ count: u32, sightings: list(Sighting, 'count') });
const Offer = struct({ service: u32, min: u8, max: u8, active: u8 });
/** The trailer is empty, or consists of a u8 length, the sender's release and its inventory. */
const Wire = struct({ count: u32, token: u32, offers: list(Offer, 'count'), trailer: rest });
const MAX_OFFERS = 1024;
const RELEASE = /^[\dA-Za-z.+-]{1,64}$/;

export type SyncMessage =
  | { readonly kind: 'barrier'; readonly ring: RingId }
  | { readonly kind: 'quorum'; readonly ring: RingId }
  | { readonly kind: 'stable'; readonly ring: RingId; readonly line: StableLine }
  | { readonly kind: 'leases'; readonly ring: RingId; readonly report: LeaseReport }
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
  return encode(BARRIER, ring, empty, undefined);
}

/** Encodes the report that this node finds the ring quorate. */
export function encodeQuorum(ring: RingId): Uint8Array {
  return encode(QUORUM, ring, empty, undefined);
}

/** Encodes the highest message of the former ring that this node knows to be stable. */
export function encodeStable(ring: RingId, line: StableLine): Uint8Array {
  return encode(STABLE, ring, Stable, line);
}

export function encodeLeases(ring: RingId, report: LeaseReport): Uint8Array {
  if (report.kind === 'started') return encode(STARTED, ring, u32, report.milliseconds);
  if (report.kind === 'serving') return encode(SERVING, ring, Serving, { voters: report.voters });
  const sightings = report.sightings.map((each) => ({ ...each, mayHold: Number(each.mayHold) }));
  return encode(NON_VOTERS, ring, Sightings, { sightings });
}

/** Names the services that this node synchronises, in ascending order. */
export function encodeServices(ring: RingId, services: readonly number[]): Uint8Array {
  return encode(SERVICE_BUILD, ring, Services, { services });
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
  const entries = [...offers].map(([service, each]) => ({ service, ...each, active: Number(each.active) }));
  return encode(WIRE, ring, Wire, { token, offers: entries, trailer: Uint8Array.from(trailer) });
}

/** Returns the decoded message, or the reason why it is invalid. */
export function decodeSync(bytes: DataView, offset: number, length: number): SyncMessage | string {
  const header = Header.decode(bytes, offset, length);
  if (!header.ok) return header.reason;
  const { id, ring } = header.value;
  const read = <T>(codec: Codec<T>, messageOf: (body: T) => SyncMessage | string): SyncMessage | string => {
    const body = codec.decode(bytes, offset + Header.least, length - Header.least);
    return body.ok ? messageOf(body.value) : body.reason;
  };
  if (id === BARRIER) return { kind: 'barrier', ring };
  if (id === QUORUM) return { kind: 'quorum', ring };
  if (id === STABLE) return read(Stable, (line) => ({ kind: 'stable', ring, line }));
  const leases = (report: LeaseReport): SyncMessage => ({ kind: 'leases', ring, report });
  if (id === STARTED) return read(u32, (milliseconds) => leases({ kind: 'started', milliseconds }));
  if (id === SERVING) return read(Serving, ({ voters }) => leases({ kind: 'serving', voters }));
  if (id === NON_VOTERS)
    return read(Sightings, ({ sightings: all }) => {
      // A report has the sender's record, and the listed non-voters that this record lacks.
      if (all.length > 2 * MAX_SIGHTINGS) return `${all.length} sightings`;
      const sightings = all.map((each) => ({ ...each, mayHold: each.mayHold !== 0 }));
      return leases({ kind: 'nonVoters', sightings });
    });
  if (id === WIRE) return read(Wire, (body) => wireMessage(ring, body));
  if (id === SERVICE_BUILD) return read(Services, ({ services }) => ({ kind: 'services', ring, services }));
  return `unknown id ${id}`;
}

function wireMessage(
  ring: RingId,
  { token, offers: entries, trailer }: Infer<typeof Wire>,
): SyncMessage | string {
  if (entries.length > MAX_OFFERS) return `${entries.length} versions`;
  const offers = new Map<number, WireOffer>();
  for (const { service, min, max, active } of entries) {
    if (min === 0 || min > max) return `versions ${min} to ${max}`;
    offers.set(service, { min, max, active: active !== 0 });
  }
  const [size = 0] = trailer;
  const release = String.fromCharCode(...trailer.subarray(1, 1 + size));
  const inventory = trailer.slice(1 + size);
  return {
    kind: 'wire',
    ring,
    offers,
    ...(token > 0 && { token }),
    // An invalid release counts as a missing one, and does not invalidate the message.
    ...(release.length === size && RELEASE.test(release) && { release }),
    ...(inventory.length > 0 && { inventory }),
  };
}

function encode<T>(id: number, ring: RingId, codec: Codec<T>, body: T): Uint8Array {
  const size = Header.least + codec.size(body);
  const view = new DataView(new ArrayBuffer(size));
  codec.encode(body, view, Header.encode({ id, size, ring }, view, 0));
  return new Uint8Array(view.buffer);
}
