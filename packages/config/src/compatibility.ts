/**
 * All that this package knows of transports and engines by name. It is frozen, because corosync 3.1 has fixed it.
 * Everything new belongs into manifests.
 */
import { value, type DatabaseValue, type DeclaredSettings } from '@coterie/contract';
import type { TransportCapabilities, TransportKeys } from '@coterie/contract/manifest';

/** What corosync takes if `totem.transport` is missing. */
export const DEFAULT_TRANSPORT = 'knet';

/** Sections of corosync that belong to a plugin. In them corosync takes any text, and numbers that fit their type. */
export const LENIENT_SECTIONS: ReadonlySet<string> = new Set(['quorum']);

const u32 = { type: 'integer', minimum: 0, maximum: 0xffff_ffff, 'x-icmap': 'uint32' };
const ms = { ...u32, 'x-unit': 'ms' };
const zeroIs = (fallback: number) => ({ default: fallback, 'x-zero-is-default': true });

/** Keys that corosync parses with every transport, whichever plugins are installed. */
export const corosyncKeys: Readonly<Record<'totem' | 'interface', TransportKeys>> = {
  totem: {
    link_mode: { enum: ['passive', 'active', 'rr'], default: 'passive', 'x-restart': true },
    knet_mtu: { ...u32, default: 0 },
    knet_pmtud_interval: { ...u32, ...zeroIs(30) },
    knet_compression_model: { type: 'string', default: 'none', 'x-supported': ['zlib', 'none'] },
    knet_compression_threshold: { ...u32, ...zeroIs(100) },
    knet_compression_level: {
      ...u32,
      minimum: -(2 ** 31),
      maximum: 2 ** 31 - 1,
      'x-icmap': 'int32',
      default: 0,
    },
  },
  interface: {
    knet_link_priority: { ...u32, maximum: 0xff, 'x-icmap': 'uint8', ...zeroIs(1) },
    knet_ping_interval: ms,
    knet_ping_timeout: ms,
    knet_ping_precision: { ...u32, ...zeroIs(2048) },
    knet_pong_count: { ...u32, ...zeroIs(2) },
    knet_transport: { enum: ['udp', 'sctp'], default: 'udp', 'x-supported': ['udp'] },
  },
};

/**
 * The capabilities of corosync's transports where no manifest declares any: in a simulated cluster, and in the check of
 * a file whose transport is not installed.
 */
export const undeclared: ReadonlyMap<string, TransportCapabilities> = new Map<string, TransportCapabilities>([
  ['udp', { multicast: true, reconfigure: true, ipVersion: 'ipv4' }],
  ['udpu', { reconfigure: true }],
  [
    'knet',
    {
      links: 8,
      encryption: true,
      cipher: 'configured',
      secondaryKey: true,
      learnsMembers: true,
      reconfigure: true,
      maxNodeId: 0xffff,
      netmtu: {
        max: 65_536,
        default: 64_829,
        overhead: {
          aes128: 1472,
          aes192: 1472,
          aes256: 1472,
          md5: 736,
          sha1: 920,
          sha256: 1472,
          sha384: 2208,
          sha512: 2944,
        },
      },
      ...corosyncKeys,
    },
  ],
]);

/** Returns whether the transport stands in for corosync's kronosnet, because it has all of its keys. */
export function hasCorosyncKeys({ totem = {} }: { readonly totem?: object }): boolean {
  return Object.keys(corosyncKeys.totem).every((key) => key in totem);
}

/** What corosync shows of {@link corosyncKeys} below `runtime.config.totem.`, whatever the transport is. */
export function* corosyncRuntimeKeys(
  declared: DeclaredSettings,
  read: (key: string) => DatabaseValue | undefined,
): Generator<[string, DatabaseValue]> {
  const defaults = {
    knet_pmtud_interval: value.u32(30),
    knet_mtu: value.u32(0),
    knet_compression_threshold: value.u32(0),
    knet_compression_level: value.i32(0),
    knet_compression_model: value.string('none'),
  };
  for (const [name, fallback] of Object.entries(defaults)) {
    const given = read(`totem.${name}`);
    yield [name, given?.value ? given : fallback];
  }
  // The ping timers are those of calc_knet_ping_timers in totemconfig.c.
  for (const { link, interface: keys } of declared.links) {
    const timeout = declared.token / Number(keys['knet_pong_count']);
    for (const [name, derived] of [
      ['knet_ping_timeout', timeout],
      ['knet_ping_interval', timeout / 2],
    ] as const)
      yield [`interface.${link}.${name}`, value.u32(Number(keys[name]) || Math.trunc(derived))];
  }
}
