import type { TransportCapabilities, TransportKeys } from '@coterie/contract/manifest';
import { corosyncKeys } from './compatibility.js';
import type { SectionSchema } from './configuration.js';
import { AUTO } from './netmtu.js';
import {
  choice,
  milliseconds,
  section,
  several,
  text,
  toggle,
  unused,
  whole,
  whole64,
  wholeOr,
} from './schema.js';

const timers: Record<string, SectionSchema> = {
  token: milliseconds(
    'Token timeout: after this long without the token, it is declared lost, and the nodes form a new ring. Default 3000. For each node after the second, token_coefficient is added.',
  ),
  token_coefficient: milliseconds(
    'Time that is added to token for each node of the nodelist after the second.',
    {
      default: 650,
    },
  ),
  token_warning: whole(
    'uint32',
    'Logs a warning if the token has not arrived after this percentage of the token timeout. At most 100; 0: no warning.',
    {
      default: 75,
    },
  ),
  token_retransmits_before_loss_const: whole(
    'uint32',
    'Number of token retransmissions before the token is declared lost. This sets the defaults of token_retransmit and hold. Default 4.',
  ),
  token_retransmit: milliseconds(
    'A node retransmits the token if it receives nothing from the ring for this long. Default token / (token_retransmits_before_loss_const + 0.2).',
  ),
  hold: milliseconds(
    'How long the representative holds the token while the ring is idle, which saves network traffic. Default token_retransmit * 0.8 - 10.',
  ),
  join: milliseconds(
    'While the nodes form a ring, they retransmit their join messages at this interval. Default 50.',
  ),
  send_join: milliseconds(
    'Maximum random delay (jitter) before a join message, which avoids bursts in large clusters.',
    {
      default: 0,
    },
  ),
  consensus: milliseconds(
    'Consensus timeout: nodes that have not agreed on the membership within this time are left out of the new ring. At least join. Default 1.2 * token.',
  ),
  merge: milliseconds(
    'An idle ring looks for other partitions at this interval, to merge with them. Default 200.',
  ),
  downcheck: milliseconds(
    'The node checks at this interval whether its network interfaces are up. Default 1000.',
  ),
  max_network_delay: milliseconds(
    'Maximum one-way network latency. Only heartbeat_failures_allowed uses it. Default 50.',
  ),
};

const counts: Record<string, SectionSchema> = {
  fail_recv_const: whole(
    'uint32',
    'A node leaves the ring if it still lacks a message after this many token rotations. Default 2500.',
  ),
  seqno_unchanged_const: whole(
    'uint32',
    'After this many token rotations without a new message, the ring is idle: see hold. Between messages that are less than 10 ms apart, the token circulates up to 8 times as long. Between rarer ones, a fast ring of Coterie nodes is idle sooner, unless this is raised. Default 30.',
  ),
  heartbeat_failures_allowed: whole(
    'uint32',
    'Above 0: the token is declared lost after this number * token_retransmit + max_network_delay, if that is less than token. 0: only token counts.',
    {
      default: 0,
    },
  ),
  window_size: whole(
    'uint32',
    'Flow control: how many packets all nodes together may send in one token rotation. Default 50; at most 16000.',
  ),
  max_messages: whole(
    'uint32',
    'How many packets a node may send each time it has the token. Default 17, and more while no other node has any: window_size less 17.',
  ),
  miss_count_const: whole(
    'uint32',
    'A node requests the retransmission of a missing message after this many token rotations. Default 5.',
  ),
  failure_timeout: whole(
    'uint32',
    'Milliseconds after which a silent node is evicted, at any size of the cluster. It takes effect with the next ring, if all its nodes have it; the largest value counts. Default 0: `token` plus `consensus`. corosync ignores it.',
  ),
  token_max: whole(
    'uint16',
    'While nodes are paused repeatedly, they lengthen `token` together up to this many milliseconds, and `consensus` in proportion. It takes effect with the next ring, if all its nodes have it and none has `failure_timeout`. Default 0: the timeouts are fixed. Programs that join without timeouts of their own have 6400. corosync ignores it.',
  ),
  token_linger: whole(
    'uint16',
    "While messages are less than this many milliseconds apart, the idle token keeps circulating, for up to 8 times `seqno_unchanged_const` rotations. That lowers the latency of the next message, and costs CPU time on every node. The value of the ring's representative applies, so set it on all nodes. Default 10; members use 1, unless they set `seqno_unchanged_const`. corosync ignores it.",
  ),
  quarantine: toggle(
    ['yes', 'no'],
    'no',
    'yes: a node that keeps stalling the ring leaves it until it is well, unless its vote is needed. Pacemaker fences it then. Default no; members and generated files have yes. corosync ignores it.',
  ),
  goodbye_delay: whole(
    'uint16',
    'Milliseconds from the death of the daemon until its companion tells the other nodes. Programs that hold locks or resources on this node have that long to stop; the ring stalls and a new daemon waits meanwhile. Default 0. corosync ignores it.',
  ),
  accelerated_window: whole(
    'uint32',
    'How many of the packets that a node sends each time it has the token may leave behind the token, so that the next node sends at the same time. Up to three always leave before it. 0: the token leaves last, as with corosync, which ignores this setting. Default max_messages. With miss_count_const 1 it is always 0.',
  ),
};

const INSTEAD_OF_RINGS = 'the links of transport knet take the place of redundant rings';

/** The settings of older versions, which links have replaced. */
const rings: Record<string, SectionSchema> = {
  vsftype: unused(text('Membership filter of corosync 1.'), 'it was for corosync 1'),
  rrp_mode: text(
    `dlm_controld reads this setting, and by default uses SCTP instead of TCP for any value but none. Coterie does not use it: ${INSTEAD_OF_RINGS}.`,
  ),
  ...Object.fromEntries(
    [
      ...['rrp_token_expired_timeout', 'rrp_problem_count_timeout', 'rrp_problem_count_threshold'],
      ...['rrp_problem_count_mcast_threshold', 'rrp_autorecovery_check_timeout'],
    ].map((name) => [name, unused(whole('uint32', 'Belongs to rrp_mode.'), INSTEAD_OF_RINGS)]),
  ),
};

const linkKeys: Record<string, SectionSchema> = {
  linknumber: whole(
    'uint8',
    'The link that this section is about. udp, udpu and iba have only link 0. Default 0.',
    {
      maximum: 7,
    },
  ),
  ringnumber: text('Name of linknumber in corosync 2. This setting has no effect.'),
  bindnetaddr: unused(
    text('Network of the link in older versions of corosync.'),
    'the addresses of the nodelist take its place',
  ),
  mcastaddr: text(
    'Multicast address for transports udp and iba. Default: an address that is made from cluster_name.',
  ),
  broadcast: toggle(
    ['yes', 'no'],
    'no',
    'yes: transport udp sends to 255.255.255.255 instead of mcastaddr. Default no.',
  ),
  mcastport: whole(
    'uint16',
    'Port of the link. Transport udp also uses the port below it. Default 5405 + linknumber.',
  ),
  ttl: whole(
    'uint8',
    'TTL of multicast packets: with 1, they do not pass any router. Only transport udp has this setting. Default 1.',
  ),
  member: several(section({ memberaddr: text('Address of the node.') }, { additionalProperties: false }), {
    description:
      'A node in files for old versions of corosync. This section has no effect: write a nodelist.',
  }),
};

const totemKeys: Record<string, SectionSchema> = {
  version: {
    const: 2,
    type: 'integer',
    description: 'Version of the file format. It must be 2.',
    'x-icmap': 'uint32',
  },
  cluster_name: text('Name of the cluster. Transports udp and iba make their multicast address from it.'),
  cluster_uuid: text('Identifier of the cluster for pcs. Coterie does not use it.'),
  config_version: whole64(
    'A number that you raise with each change of the file. A node that joins with a lower number than another node stops. 0: the node never stops for this reason.',
  ),
  transport: text(
    'How the nodes exchange packets: knet, udpu, udp or the transport of another plugin. Default knet.',
  ),
  ip_version: choice(
    ['ipv4', 'ipv6', 'ipv4-6', 'ipv6-4'],
    'IP version of the addresses. ipv4-6 and ipv6-4 allow both, and prefer the first one if a host name has both. Default ipv6-4; with udp ipv4.',
  ),
  crypto_model: unused(
    choice(['nss', 'openssl', 'gcrypt'], 'The library with which corosync encrypts.'),
    'Coterie encrypts with the OpenSSL of Node.js, which the others understand',
  ),
  crypto_cipher: choice(
    ['none', 'aes128', 'aes192', 'aes256', 'aes-128-cbc', 'aes-192-cbc', 'aes-256-cbc'],
    'The cipher that encrypts packets, with a transport that supports encryption, such as knet. aes-256-cbc is another name for aes256, and so on. Default none: any machine on the network can read them.',
  ),
  crypto_hash: choice(
    ['none', 'md5', 'sha1', 'sha256', 'sha384', 'sha512'],
    'The HMAC hash that authenticates packets, with a transport that supports encryption. Default none: any machine on the network can send packets to the ring.',
  ),
  secauth: toggle(
    ['on', 'off'],
    'off',
    'on: the same as crypto_cipher aes256 and crypto_hash sha256. If one of these settings is there, it counts instead. Default off.',
  ),
  keyfile: text(
    'Path of the file with the key, which is the same on all nodes. Default /etc/corosync/authkey.',
  ),
  key: text('The key itself, with at least 127 characters. It counts only if there is no keyfile.'),
  netmtu: wholeOr(
    AUTO,
    whole(
      'uint32',
      'Largest packet of the ring, in bytes; at least 256. With udp and udpu, all nodes need the same value. knet fragments larger packets to fit the path MTU. auto: iba uses the largest size of its port. Default 1500; with knet about 62000.',
    ),
  ),
  ip_dscp: text(
    'Class of service (DSCP) by which routers can prefer the packets of knet, udpu and udp: 0 to 63, or a name such as ef, cs6 or af41. Default 0: the transport decides.',
  ),
  nodeid: {
    ...whole('uint32', 'This setting has no effect: write nodeid into the section of the node.'),
    'x-unused': 'nodelist.node.nodeid counts',
  },
  clear_node_high_bit: toggle(
    ['yes', 'no'],
    'no',
    'yes: if the daemon makes a nodeid from an IPv4 address, it sets the highest bit to 0. Default no.',
  ),
  threads: { ...whole('uint32', 'This setting has no effect.'), 'x-unused': 'it was for corosync 2' },
  ...rings,
  block_unlisted_ips: toggle(
    ['yes', 'no'],
    'yes',
    'yes: the node drops packets from addresses that are not in the nodelist. Default yes.',
  ),
  cancel_token_hold_on_retransmit: toggle(
    ['yes', 'no'],
    'no',
    'yes: no node holds the token while retransmissions are pending. Default no.',
  ),
  interface: several(section(linkKeys), { description: 'Settings of a link.' }),
  ...timers,
  ...counts,
};

/**
 * The schema of `totem` with the keys of a transport.
 * @throws Error if the transport declares a key that is for all transports
 */
export function totemSchemaFor(transport: TransportCapabilities): SectionSchema {
  const link = section(withKeys(linkKeys, { ...corosyncKeys.interface, ...transport.interface }));
  const keys = withKeys(totemKeys, { ...corosyncKeys.totem, ...transport.totem });
  return section(
    { ...keys, interface: { ...keys['interface'], items: link } },
    {
      required: ['version'],
      description: 'The ring: how its nodes reach each other, encrypt their packets and detect failures.',
    },
  );
}

/** The keywords that the validator does not get. Its defaults would override an earlier section about the same link. */
const NOT_VALIDATED = new Set(['default', 'description', 'x-zero-is-default', 'x-restart', 'x-supported']);

function withKeys(common: Record<string, SectionSchema>, own: TransportKeys): Record<string, SectionSchema> {
  const all = { ...common };
  for (const [key, schema] of Object.entries(own)) {
    if (key in common) throw new Error(`"${key}" is a key of the daemon itself`);
    all[key] = Object.fromEntries(Object.entries(schema).filter(([keyword]) => !NOT_VALIDATED.has(keyword)));
  }
  return all;
}
