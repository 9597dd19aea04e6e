import { type DatabaseValue, value } from '@coterie/sdk';
import type { Compression } from './compression.js';
import type { Keys } from './keys.js';
import type { Path } from './path.js';
import { Latency, type Pings } from './pings.js';
import type { Spans } from './spans.js';
import { type Flow, Traffic, trafficKinds } from './traffic.js';

const MAX_U32 = 0xffff_ffff;
const MAX_U64 = 0xffff_ffff_ffff_ffffn;
/** The MTU that corosync shows for the node itself, whose packets never leave it. */
const OWN_MTU = 65_535;

/** The keys of corosync 3.1 below `stats.` (stats.c: cs_knet_stats, cs_knet_handle_stats), with its types. */
export class KnetStatistics {
  readonly values = new Map<string, DatabaseValue>();

  /** The link of this node to itself. */
  addOwn(nodeId: number, traffic: Traffic): void {
    this.link(nodeId, 0, traffic, true, OWN_MTU, { latency: new Latency(), ups: 1, downs: 0 });
  }

  addPath({ nodeId, link, traffic, pings, up, shownMtu }: Path): void {
    this.link(nodeId, link.number, traffic, up, shownMtu, pings);
  }

  addHandle({ sent, received, plain }: Compression, { sealing, opening, overhead }: Keys): void {
    const set = (name: string, number: number | bigint): void =>
      void this.values.set(`knet.handle.${name}`, value.u64(BigInt(number)));
    const times = (name: string, spans: Spans): void => {
      set(`${name}_min`, spans.count === 0 ? MAX_U64 : nanoseconds(spans.least));
      set(`${name}_max`, nanoseconds(spans.largest));
      set(`${name}_ave`, nanoseconds(spans.mean));
    };
    set('tx_uncompressed_packets', plain);
    for (const [way, effect, spans] of [
      ['tx', sent, sealing],
      ['rx', received, opening],
    ] as const) {
      set(`${way}_compressed_packets`, effect.times.count);
      set(`${way}_compressed_original_bytes`, effect.original);
      set(`${way}_compressed_size_bytes`, effect.compressed);
      times(`${way}_compress_time`, effect.times);
      set(`${way}_crypt_packets`, spans.count);
      times(`${way}_crypt_time`, spans);
    }
    set('tx_crypt_byte_overhead', overhead);
  }

  private link(
    nodeId: number,
    number: number,
    { sent, received }: Traffic,
    connected: boolean,
    mtu: number,
    { latency, ups, downs }: Pick<Pings, 'latency' | 'ups' | 'downs'>,
  ): void {
    const set = (name: string, one: DatabaseValue): void =>
      void this.values.set(`knet.node${nodeId}.link${number}.${name}`, one);
    set('enabled', value.u8(1));
    set('connected', value.u8(connected ? 1 : 0));
    set('mtu', value.u32(mtu));
    set('latency_min', value.u32(microseconds(latency.least)));
    set('latency_max', value.u32(microseconds(latency.largest)));
    set('latency_ave', value.u32(microseconds(latency.mean)));
    set('latency_samples', value.u32(latency.samples));
    set('down_count', value.u32(downs));
    set('up_count', value.u32(ups));
    for (const kind of trafficKinds) {
      // These stay 0: errors of the system are counted for the whole transport, in `stats.transport.knet`.
      set(`tx_${kind}_errors`, value.u32(0));
      set(`tx_${kind}_retries`, value.u32(0));
    }
    this.flow(set, 'tx', sent);
    this.flow(set, 'rx', received);
    set('tx_total_errors', value.u64(0n));
    set('rx_total_retries', value.u64(0n));
  }

  private flow(set: (name: string, one: DatabaseValue) => void, way: string, { packets, bytes }: Flow): void {
    let allPackets = 0;
    let allBytes = 0;
    for (const [place, kind] of trafficKinds.entries()) {
      set(`${way}_${kind}_packets`, value.u64(BigInt(packets[place]!)));
      set(`${way}_${kind}_bytes`, value.u64(BigInt(bytes[place]!)));
      allPackets += packets[place]!;
      allBytes += bytes[place]!;
    }
    set(`${way}_total_packets`, value.u64(BigInt(allPackets)));
    set(`${way}_total_bytes`, value.u64(BigInt(allBytes)));
  }
}

function microseconds(milliseconds: number): number {
  return Math.min(MAX_U32, Math.round(milliseconds * 1000));
}

function nanoseconds(milliseconds: number): bigint {
  return BigInt(Math.round(milliseconds * 1e6));
}
