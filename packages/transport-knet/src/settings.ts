import { CoterieError, type KnetSettings, type TotemTransportSettings } from '@coterie/sdk';
import './errors.js';

/** The shortest ping interval of a sole link: corosync's shortest default. More pings would only wake an idle node. */
const MIN_SOLE_PING_INTERVAL_MS = 750;

/** The keys that package.json declares in `totem`. */
interface TotemKeys {
  readonly link_mode: KnetSettings['linkMode'];
  readonly knet_mtu: number;
  readonly knet_pmtud_interval: number;
  readonly knet_compression_model: KnetSettings['compression']['model'];
  readonly knet_compression_threshold: number;
  readonly knet_compression_level: number;
  /** The requests of a member, which no file can set: see `DeclaredSettings.totem`. */
  readonly compares_cluster_names?: boolean;
  readonly learns_members?: boolean;
}

/** Those in `totem.interface`. */
interface LinkKeys {
  readonly knet_link_priority: number;
  readonly knet_ping_interval?: number;
  readonly knet_ping_timeout?: number;
  readonly knet_ping_precision: number;
  readonly knet_pong_count: number;
}

/** @throws CoterieError COTERIE_E_KNET_EXECUTIVE */
export function settingsOf({ declared, encryption, quarantine }: TotemTransportSettings): KnetSettings {
  if (declared === undefined || encryption === undefined) {
    throw new CoterieError(
      'COTERIE_E_KNET_EXECUTIVE',
      'The executive does not pass on the links of corosync.conf',
    );
  }
  const keys = declared.totem as unknown as TotemKeys;
  return {
    ...encryption,
    linkMode: keys.link_mode,
    ...(quarantine && { avoidsLoss: true }),
    links: declared.links.map(({ link, port, interface: values }) => {
      const own = values as unknown as LinkKeys;
      // As calc_knet_ping_timers in totemconfig.c.
      const timeout = declared.token / own.knet_pong_count;
      return {
        link,
        port,
        priority: own.knet_link_priority,
        pingInterval: own.knet_ping_interval || Math.trunc(timeout / 2),
        ...(!own.knet_ping_interval &&
          timeout / 2 < MIN_SOLE_PING_INTERVAL_MS && { solePingInterval: MIN_SOLE_PING_INTERVAL_MS }),
        pingTimeout: own.knet_ping_timeout || Math.trunc(timeout),
        pingPrecision: own.knet_ping_precision,
        pongCount: own.knet_pong_count,
      };
    }),
    mtu: keys.knet_mtu,
    mtuInterval: 1000 * keys.knet_pmtud_interval,
    compression: {
      model: keys.knet_compression_model,
      threshold: keys.knet_compression_threshold,
      level: keys.knet_compression_level,
    },
    ...(keys.compares_cluster_names && { comparesClusterNames: true }),
    ...(keys.learns_members && { learnsMembers: true }),
  };
}
