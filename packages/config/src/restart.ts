import type { TotemTransportSettings } from '@coterie/sdk';
import type { Configuration } from './configuration.js';

/** Keys that keep their value until the daemon restarts (remove_ro_entries in cfg.c). */
const always: ReadonlySet<string> = new Set([
  'quorum.provider',
  'totem.cluster_name',
  'totem.ip_dscp',
  'totem.ip_version',
  'totem.netmtu',
  'totem.threads',
  'totem.transport',
  'totem.version',
  // corosync reads it when it starts, and says nothing.
  'totem.link_mode',
]);
/** The transports, besides knet, that follow a reload of {@link transportKeys}. Others are told once, when they open. */
const reloading: ReadonlySet<string> = new Set(['udp', 'udpu']);
const transportKeys: ReadonlySet<string> = new Set([
  'totem.block_unlisted_ips',
  'totem.downcheck',
  'runtime.config.totem.block_unlisted_ips',
  'runtime.config.totem.downcheck',
]);

/** Does a key keep its value until the daemon restarts? */
export function needsRestart(key: string, inForce: Configuration): boolean {
  if (always.has(key) || key.startsWith('system.')) return true;
  const { knet } = inForce.transportSettings;
  if (knet === undefined)
    return transportKeys.has(key) ? !reloading.has(inForce.transport) : key.startsWith('totem.interface.');
  const link = /^totem\.interface\.([0-7])\.mcastport$/.exec(key)?.[1];
  return link !== undefined && knet.links.some((each) => each.link === Number(link));
}

/** What the transport is told after a reload. */
export function reloadedSettings(old: Configuration, next: Configuration): TotemTransportSettings {
  const [before, after] = [old.transportSettings, next.transportSettings];
  if (reloading.has(old.transport))
    return { ...before, blockUnlistedIps: after.blockUnlistedIps, downcheck: after.downcheck };
  if (before.knet === undefined || after.knet === undefined) return before;
  const portOf = (link: number) => before.knet?.links.find((each) => each.link === link)?.port;
  return {
    ...after,
    ...{ clusterName: before.clusterName, ipVersion: before.ipVersion, netmtu: before.netmtu },
    ...(before.ipDscp === undefined ? {} : { ipDscp: before.ipDscp }),
    knet: {
      ...after.knet,
      linkMode: before.knet.linkMode,
      links: after.knet.links.map((each) => ({ ...each, port: portOf(each.link) ?? each.port })),
    },
  };
}
