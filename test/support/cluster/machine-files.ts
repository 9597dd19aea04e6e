import type { Hosts, Wiring } from './hosts.js';

/** How a cluster differs from what pcs sets up: three nodes by host name, knet, encrypted, default timeouts. */
export interface Setup {
  readonly nodes?: number;
  /** Nodes that run corosync beside the daemon under test. */
  readonly corosyncOn?: readonly number[];
  readonly transport?: 'knet' | 'udpu' | 'udp';
  readonly wiring?: Wiring;
  /** The nodelist has addresses instead of host names. */
  readonly byAddress?: boolean;
  /** More lines for the sections `totem` and `quorum`, and more sections. */
  readonly totem?: readonly string[];
  readonly quorum?: readonly string[];
  readonly sections?: string;
}

export function hostName(id: number, link = 0): string {
  return link === 0 ? `node${id}` : `node${id}-link${link}`;
}

/** Returns an /etc/hosts with the names of these nodes. */
export function hostsFile(hosts: Hosts, ids: readonly number[]): string {
  const rows = ids.flatMap((id) =>
    hosts.links.map((link) => `${hosts.address(id, link)} ${hostName(id, link)}\n`),
  );
  return `127.0.0.1 localhost\n::1 localhost\n${rows.join('')}`;
}

/** Returns a corosync.conf that lists these nodes. */
export function confFile(setup: Setup, hosts: Hosts, ids: readonly number[]): string {
  const { transport = 'knet', totem = [], quorum = [], sections = '' } = setup;
  const [cipher, hash] = transport === 'knet' ? ['aes256', 'sha256'] : ['none', 'none'];
  const address = (id: number, link: number): string =>
    setup.byAddress ? hosts.address(id, link) : hostName(id, link);
  const node = (id: number): string[] =>
    section('node', [
      ...hosts.links.map((link) => `ring${link}_addr: ${address(id, link)}`),
      `name: ${hostName(id)}`,
      `nodeid: ${id}`,
    ]);
  return [
    ...section('totem', [
      ...['version: 2', 'cluster_name: faults', `transport: ${transport}`],
      ...[`crypto_cipher: ${cipher}`, `crypto_hash: ${hash}`, ...totem],
    ]),
    ...section('nodelist', ids.flatMap(node)),
    ...section('quorum', ['provider: corosync_votequorum', ...quorum]),
    ...section('logging', ['to_stderr: yes', 'to_syslog: no', 'timestamp: hires']),
    // A busy corosync with real-time priority would starve the other scenarios.
    ...section('system', ['sched_rr: no']),
    sections,
    '',
  ].join('\n');
}

function section(name: string, lines: readonly string[]): string[] {
  return [`${name} {`, ...lines.map((line) => `  ${line}`), '}'];
}
