import {
  value,
  ValueType,
  type Database,
  type DatabaseValue,
  type NodeId,
  type TotemTransportSettings,
} from '@coterie/contract';
import type { TotemSettings } from '@coterie/totem';
import { declaredSettings } from './capabilities.js';
import { corosyncKeys, corosyncRuntimeKeys, hasCorosyncKeys } from './compatibility.js';
import type { Configuration } from './configuration.js';
import type { TotemSection } from './totem-section.js';
import { shortestToken, checkTiming, deriveTiming, type TotemTiming } from './totem-timing.js';

type Read = (key: string) => DatabaseValue | undefined;

const CANCEL_HOLD = 'totem.cancel_token_hold_on_retransmit';

/** The effective values that corosync shows under `runtime.config.totem.`. */
export function runtimeKeys(
  timing: TotemTiming,
  section: TotemSection,
  { declared }: TotemTransportSettings,
  read: Read,
): Map<string, DatabaseValue> {
  const keys = new Map<string, DatabaseValue>();
  const set = (name: string, held: DatabaseValue): unknown => keys.set(`runtime.config.totem.${name}`, held);
  for (const [name, number] of Object.entries(timing)) set(name, value.u32(number));
  set('block_unlisted_ips', value.u32(isYes(read('totem.block_unlisted_ips'), 'yes') ? 1 : 0));
  set('cancel_token_hold_on_retransmit', value.u32(isYes(read(CANCEL_HOLD), 'no') ? 1 : 0));
  const links = declared?.links.map(({ link }) => link) ?? [0];
  const settings = declaredSettings(corosyncKeys, section, links, shortestToken(timing));
  for (const [name, held] of corosyncRuntimeKeys(settings, read)) set(name, held);
  if (declared !== undefined && hasCorosyncKeys(declared))
    for (const { link, port } of declared.links) set(`interface.${link}.mcastport`, value.u16(port));
  return keys;
}

/**
 * The maximum number of bytes that a node sends at a visit of the token if the file does not say how many packets:
 * socket buffers have room for them.
 */
const BURST = 256_000;

/** All settings of the protocol. @param read returns what the file says */
export function totemSettings(
  timing: TotemTiming,
  nodeId: NodeId,
  netmtu: number,
  read: Read,
): TotemSettings {
  const { window_size: windowSize, max_messages: maxMessages } = timing;
  const tokenMax = read('totem.token_max');
  const linger = read('totem.token_linger');
  const spare = Math.min(windowSize - maxMessages, Math.trunc(BURST / netmtu));
  return {
    nodeId,
    token: timing.token,
    tokenWarning: (timing.token * timing.token_warning) / 100,
    tokenRetransmit: timing.token_retransmit,
    hold: timing.hold,
    join: timing.join,
    sendJoin: timing.send_join,
    consensus: timing.consensus,
    failureTimeout: timing.failure_timeout,
    tokenMax: tokenMax?.type === ValueType.uint16 ? tokenMax.value : 0,
    quarantine: isYes(read('totem.quarantine'), 'no'),
    merge: timing.merge,
    failRecvConst: timing.fail_recv_const,
    seqnoUnchangedConst: timing.seqno_unchanged_const,
    tokenLinger: linger?.type === ValueType.uint16 ? linger.value : undefined,
    heartbeatFailuresAllowed: timing.heartbeat_failures_allowed,
    maxNetworkDelay: timing.max_network_delay,
    windowSize,
    maxMessages,
    maxMessagesAlone: read('totem.max_messages')?.value ? maxMessages : Math.max(maxMessages, spare),
    missCountConst: timing.miss_count_const,
    adaptsMissCount: !read('totem.miss_count_const')?.value,
    acceleratedWindow: timing.accelerated_window,
    cancelTokenHoldOnRetransmit: isYes(read(CANCEL_HOLD), 'no'),
    netmtu,
  };
}

export type Retuned =
  | { readonly configuration: Configuration; readonly keys: ReadonlyMap<string, DatabaseValue> }
  | { readonly faults: readonly string[] };

/**
 * The settings after a client has changed keys below `totem.`, and the keys below `runtime.config.` that show them
 * (totem_change_notify in totemconfig.c). If the new values cannot be used: the reasons, and the old settings stay.
 */
export function retune(configuration: Configuration, database: Pick<Database, 'get'>): Retuned {
  const { nodes, totem, transportSettings } = configuration;
  const read = (name: string): number | undefined => {
    const held = database.get(`totem.${name}`);
    return held?.type === ValueType.uint32 ? held.value : undefined;
  };
  const timing = deriveTiming(read, nodes.length);
  const faults = checkTiming(timing, (name) => (read(name) ?? 0) !== 0);
  if (faults.length > 0) return { faults: faults.map(({ message }) => message) };
  const get: Read = (key) => database.get(key);
  const retuned = { ...totem, ...totemSettings(timing, totem.nodeId, totem.netmtu, get) };
  return {
    configuration: withTransportToken({ ...configuration, totem: retuned }, shortestToken(timing)),
    keys: runtimeKeys(timing, configuration.section('totem'), transportSettings, get),
  };
}

/**
 * Returns the transport's configuration for a lengthened token timeout, which is undefined if the ring has not
 * lengthened it.
 */
export function withTransportToken(configuration: Configuration, token: number | undefined): Configuration {
  const { transportSettings: settings } = configuration;
  if (token === undefined || settings.declared === undefined) return configuration;
  const declared = { ...settings.declared, token };
  return { ...configuration, transportSettings: { ...settings, declared } };
}

/** The value of a yes/no setting. `fallback` counts if it is missing or something else, as in corosync. */
function isYes(held: DatabaseValue | undefined, fallback: 'yes' | 'no'): boolean {
  const text = held?.value === 'yes' || held?.value === 'no' ? held.value : fallback;
  return text === 'yes';
}
