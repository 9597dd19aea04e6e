/**
 * Clients may not write any key with one of these prefixes (icmap_set_ro_access in main.c, cfg.c, totemconfig.c).
 * corosync has no `readers.`, `runtime.daemon.`, `runtime.ring.` or `runtime.state.`.
 */
export const readOnlyPrefixes: readonly string[] = [
  'internal_configuration.',
  'nodelist.',
  'readers.',
  'runtime.config.',
  'runtime.daemon.',
  'runtime.ring.',
  'runtime.services.',
  'runtime.settings.',
  'runtime.state.',
  'runtime.totem.',
  'system.',
  'uidgid.config.',
];

/** Further keys that clients may not write. Engines protect their own keys themselves. */
export const readOnlyKeys: readonly string[] = [
  'config.reload_in_progress',
  'config.totemconfig_reload_in_progress',
  'totem.clear_node_high_bit',
  'totem.cluster_name',
  'totem.crypto_cipher',
  'totem.crypto_hash',
  'totem.crypto_model',
  'totem.ip_dscp',
  'totem.ip_version',
  'totem.key',
  'totem.keyfile',
  'totem.netmtu',
  'totem.nodeid',
  'totem.rrp_mode',
  'totem.secauth',
  'totem.threads',
  'totem.transport',
  'totem.version',
];
