import type { Endpoint } from './network.js';

/** Returns a corosync.conf for nodes 1, 2, ... at these endpoints. */
export function corosyncConf(
  {
    transport,
    token,
    encrypted,
    totem: more = [],
    qnetd,
    quorum = [],
    provider = 'corosync_votequorum',
    sections = '',
  }: {
    readonly transport: string;
    readonly token?: number;
    readonly encrypted?: boolean;
    readonly totem?: readonly string[];
    readonly quorum?: readonly string[];
    readonly qnetd?: string;
    readonly provider?: string;
    readonly sections?: string;
  },
  endpoints: readonly Endpoint[],
  stateDir: string,
): string {
  const totem = [
    'version: 2',
    // corosync derives the multicast group from the name, and each run on this machine needs another group.
    `cluster_name: interop-${process.pid}`,
    `transport: ${transport}`,
    // Without these lines, a key in /etc/corosync on this machine would make a file for knet ambiguous.
    ...(encrypted ? [] : ['crypto_cipher: none', 'crypto_hash: none']),
    ...more,
    ...(token === undefined ? [] : [`token: ${token}`, 'token_coefficient: 0']),
  ];
  const nodes = endpoints.map(({ address, port, others = [] }, i) => {
    const own = port === undefined ? [] : [`ring0_port: ${port}`];
    own.push(...others.map((other, link) => `ring${link + 1}_addr: ${other}`));
    return section('node', [`ring0_addr: ${address}`, ...own, `nodeid: ${i + 1}`, `name: node${i + 1}`]);
  });
  return [
    ...section('totem', totem),
    ...section('nodelist', nodes.flat()),
    ...section('quorum', [`provider: ${provider}`, ...quorum, ...(qnetd === undefined ? [] : device(qnetd))]),
    ...section('logging', ['to_stderr: yes', 'to_syslog: no', 'timestamp: hires']),
    // A busy corosync with real-time priority would leave other processes only 50 ms of each second.
    ...section('system', [`state_dir: ${stateDir}`, 'sched_rr: no']),
    sections,
    '',
  ].join('\n');
}

/** Returns the least that daemons at these ports of 127.0.0.1 need: udpu, without a key and without quorum. */
export function minimalConf(...ports: readonly number[]): string {
  const nodes = ports.flatMap((port, i) =>
    section('node', [`nodeid: ${i + 1}`, 'ring0_addr: 127.0.0.1', `ring0_port: ${port}`]),
  );
  return [
    ...section('totem', ['version: 2', 'transport: udpu', 'crypto_cipher: none']),
    ...section('nodelist', nodes),
    ...section('logging', ['to_syslog: no']),
    '',
  ].join('\n');
}

function device(host: string): string[] {
  const net = section('net', [`host: ${host}`, 'algorithm: ffsplit', 'tls: off']);
  return section('device', ['model: net', 'votes: 1', ...net]);
}

function section(name: string, lines: readonly string[]): string[] {
  return [`${name} {`, ...lines.map((line) => `  ${line}`), '}'];
}
