import type { NodePlace } from './node-process.js';

/** The address of all nodes and links of a development cluster. They differ in their ports. */
export const ADDRESS = '127.0.0.1';

export interface ConfOptions {
  readonly transport: string;
  /** File with the key of the nodes; undefined: packets are not encrypted. */
  readonly key: string | undefined;
  /** Whether a plugin provides quorum. */
  readonly hasQuorum: boolean;
  /** Further sections, as text. */
  readonly sections: readonly string[];
}

/** @param stored the engines with data from earlier runs, which this run may not have */
export function corosyncConf(
  places: readonly NodePlace[],
  { transport, key, hasQuorum, sections }: ConfOptions,
  stored: readonly string[] = [],
): string {
  const nodes = places.map(
    ({ nodeId, ports }) => `  node {
    nodeid: ${nodeId}
    name: node-${nodeId}
${ports.map((port, link) => `    ring${link}_addr: ${ADDRESS}\n    ring${link}_port: ${port}\n`).join('')}  }
`,
  );
  const protection =
    key === undefined
      ? '# No encryption: the packets do not leave this machine.\n  crypto_cipher: none\n  crypto_hash: none'
      : `crypto_cipher: aes256\n  crypto_hash: sha256\n  keyfile: ${key}`;
  const quorum = `quorum {
  provider: corosync_votequorum
  handover_timeout: 1000
${stored.length > 0 ? `  retired_engines: ${stored.join(' ')}\n` : ''}}
`;
  return `# Written by "coterie dev" each time it starts.
totem {
  version: 2
  cluster_name: dev
  transport: ${transport}
  ${protection}
  token: 1000
  failure_timeout: 3000
  quarantine: yes
}
nodelist {
  # Only Coterie knows ringN_port, which lets several nodes share an address.
${nodes.join('')}}
${hasQuorum ? quorum : ''}logging {
  to_stderr: yes
  to_syslog: no
}
system {
  # Several real-time daemons could starve this machine together.
  sched_rr: no
  priority: -10
}
${sections.map((section) => `${section}\n`).join('')}`;
}
