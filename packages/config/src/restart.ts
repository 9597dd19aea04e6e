import type { TotemTransportSettings } from '@coterie/contract';
import type { TransportKeys } from '@coterie/contract/manifest';
import { corosyncKeys } from './compatibility.js';
import type { Configuration } from './configuration.js';

/** Keys that keep their value until the daemon restarts (remove_ro_entries in cfg.c). */
const always: ReadonlySet<string> = new Set([
  'quorum.provider',
  'store.archive',
  'store.exclude',
  'store.keep_hours',
  'totem.cluster_name',
  'totem.ip_dscp',
  'totem.ip_version',
  'totem.netmtu',
  'totem.threads',
  'totem.transport',
  'totem.version',
]);
/** Keys that follow a reload if the transport can be reconfigured. */
const transportKeys: ReadonlySet<string> = new Set([
  'totem.block_unlisted_ips',
  'totem.downcheck',
  'runtime.config.totem.block_unlisted_ips',
  'runtime.config.totem.downcheck',
]);

/** Does a key keep its value until the daemon restarts? */
export function needsRestart(key: string, { capabilities, transportSettings }: Configuration): boolean {
  if (always.has(key) || key.startsWith('system.')) return true;
  const { reconfigure, links = 1, totem = {}, interface: linkKeys } = capabilities;
  if (transportKeys.has(key)) return !reconfigure;
  const [, link, name = ''] = /^totem\.(?:interface\.(\d+)\.)?(.*)$/.exec(key) ?? [];
  if (link === undefined) {
    const schema = totem[name] ?? corosyncKeys.totem[name];
    return schema?.['x-restart'] === true || (!reconfigure && Object.hasOwn(totem, name));
  }
  if (!reconfigure || links === 1) return true;
  const isInUse = transportSettings.declared?.links.some((each) => each.link === Number(link)) ?? false;
  return isInUse && (name === 'mcastport' || linkKeys?.[name]?.['x-restart'] === true);
}

/** What the transport is told after a reload. */
export function reloadedSettings(old: Configuration, next: Configuration): TotemTransportSettings {
  const before = old.transportSettings;
  const after = next.transportSettings;
  const { reconfigure, links = 1, totem, interface: linkKeys } = old.capabilities;
  if (!reconfigure) return before;
  if (before.declared === undefined)
    return { ...before, blockUnlistedIps: after.blockUnlistedIps, downcheck: after.downcheck };
  if (after.declared === undefined || next.transport !== old.transport) return before;
  const inUse = before.declared.links;
  const reloadedLinks = after.declared.links.map((each) => {
    const was = inUse.find(({ link }) => link === each.link) ?? each;
    return links === 1 ? was : { ...was, interface: reloaded(linkKeys, was.interface, each.interface) };
  });
  return {
    ...after,
    clusterName: before.clusterName,
    ipVersion: before.ipVersion,
    netmtu: before.netmtu,
    ipDscp: before.ipDscp ?? 0,
    interface: links === 1 ? before.interface : after.interface,
    declared: {
      totem: reloaded(totem, before.declared.totem, after.declared.totem),
      links: reloadedLinks,
      token: after.declared.token,
    },
  };
}

type Values = Readonly<Record<string, unknown>>;

/** The new values, except for keys that need a restart. */
function reloaded(keys: TransportKeys | undefined, before: Values, after: Values): Values {
  const kept = Object.entries(before).filter(([key]) => keys?.[key]?.['x-restart']);
  return { ...after, ...Object.fromEntries(kept) };
}
