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
    'The token timeout. If a node does not receive the token for this long, it declares the token lost, and the nodes form a new ring. For each node after the second, token_coefficient is added to this value. If the nodes have different values, the ring uses the longest one. Default: 3000.',
  ),
  token_coefficient: milliseconds(
    'The time that is added to the token timeout for each node in the nodelist after the second.',
    {
      default: 650,
    },
  ),
  token_warning: whole(
    'uint32',
    'The node logs a warning if the token has not arrived after this percentage of the token timeout. The maximum is 100, and 0 turns the warning off.',
    {
      default: 75,
    },
  ),
  token_retransmits_before_loss_const: whole(
    'uint32',
    'Number of token retransmissions before the token is declared lost. The defaults of token_retransmit and hold are calculated from this value. Default: 4.',
  ),
  token_retransmit: milliseconds(
    'A node retransmits the token if it receives nothing from the ring for this long. Default: token / (token_retransmits_before_loss_const + 0.2).',
  ),
  hold: milliseconds(
    'How long the representative holds the token while the ring is idle, which saves network traffic. Default: token_retransmit * 0.8 - 10.',
  ),
  join: milliseconds(
    'While the nodes form a ring, they retransmit their join messages at this interval. Default: 50.',
  ),
  send_join: milliseconds(
    'Maximum random delay (jitter) before a join message, which avoids bursts in large clusters.',
    {
      default: 0,
    },
  ),
  consensus: milliseconds(
    'The consensus timeout. Nodes that have not agreed on the membership within this time are left out of the new ring. The value must not be less than join. Default: 1.2 * token.',
  ),
  merge: milliseconds(
    'An idle ring looks for other partitions at this interval, to merge with them. Default: 200.',
  ),
  downcheck: milliseconds(
    'The node checks at this interval whether its network interfaces are up. Default: 1000.',
  ),
  max_network_delay: milliseconds(
    'Maximum one-way network latency. This value is used only together with heartbeat_failures_allowed. Default: 50.',
  ),
};

const counts: Record<string, SectionSchema> = {
  fail_recv_const: whole(
    'uint32',
    'A node leaves the ring if it still lacks a message after this many token rotations. Default: 2500.',
  ),
  seqno_unchanged_const: whole(
    'uint32',
    'The ring counts as idle after this many token rotations without a new message, and the representative then holds the token (see hold). Coterie adapts this number to the traffic. While messages are less than token_linger apart, the token keeps circulating for up to 8 times as many rotations. When messages are further apart, the ring can become idle after fewer rotations than this setting specifies. That requires a ring of only Coterie nodes in which a rotation takes less than 5 ms. A value above the default turns the early idling off. Default: 30.',
  ),
  heartbeat_failures_allowed: whole(
    'uint32',
    'If this value is above 0, the token is declared lost after heartbeat_failures_allowed * token_retransmit + max_network_delay, provided that this time is shorter than the token timeout. With 0, only the token timeout applies.',
    {
      default: 0,
    },
  ),
  window_size: whole(
    'uint32',
    'The flow control window, which is the number of packets that all nodes together may send in one token rotation. The maximum is 16000. Default: 50.',
  ),
  max_messages: whole(
    'uint32',
    'The number of packets that a node may send each time it holds the token. A value that you set always applies. If you set none, the limit is 17, but a node may send more while no other node has messages to send. It may then send up to window_size minus 17 packets, as long as that many packets of size netmtu fit into 256,000 bytes.',
  ),
  miss_count_const: whole(
    'uint32',
    'A node requests the retransmission of a missing message after this many token rotations. A value that you set always applies. Default: 5, or 2 while a ring of distant Coterie nodes loses packets.',
  ),
  failure_timeout: whole(
    'uint32',
    'The time in milliseconds after which a silent node is evicted, regardless of the size of the cluster. The setting takes effect when the next ring forms, and only if all nodes of that ring have set it. If their values differ, the largest applies. corosync ignores this setting. Default: 0, which evicts a node after `token` plus `consensus`.',
  ),
  token_max: whole(
    'uint16',
    "The maximum token timeout in milliseconds. A busy machine or a CPU limit can pause a node's process. While such pauses keep occurring, the ring members jointly lengthen `token` up to this value, and lengthen `consensus` in proportion. The setting takes effect when the next ring forms, and only if all nodes of that ring have set it and none has set `failure_timeout`. corosync ignores this setting. Default: 0, which keeps the timeouts fixed. For a member (a node inside your program), the default is 6400 unless the program sets timeouts of its own.",
  ),
  token_linger: whole(
    'uint16',
    "While messages are less than this many milliseconds apart, the token keeps circulating between them instead of being held. This shortens the wait of the next message, but costs CPU time on every node. Only the representative's value takes effect, so use the same value on all nodes. corosync ignores this setting. Default: 10. For a member (a node inside your program), the default is 0 unless the program sets `seqno_unchanged_const`.",
  ),
  quarantine: toggle(
    ['yes', 'no'],
    'no',
    'If yes, a node that repeatedly stalls the ring, for example through packet loss or pauses, leaves the ring. It stays out until it works properly again, unless the other nodes need its vote. Pacemaker fences a node that leaves in this way. corosync ignores this setting. Default: no, but members (nodes inside your program) and generated configuration files use yes.',
  ),
  goodbye_delay: whole(
    'uint16',
    'The delay in milliseconds between the death of the daemon and the moment when its companion process, coterie-goodbye, notifies the other nodes. Programs that hold locks or resources on this node can use this time to stop. During the delay, the ring stalls and a newly started daemon waits. corosync ignores this setting. Default: 0.',
  ),
  accelerated_window: whole(
    'uint32',
    'The number of packets that a node may still send after it has passed the token on, so that the next node can start sending at the same time. If the node has no more than three packets to send, it sends all of them before the token. With 0, the node sends the token after all its packets, as corosync does. corosync ignores this setting. If miss_count_const is 1, the value is always 0. Default: max_messages.',
  ),
};

const INSTEAD_OF_RINGS = 'the links of transport knet take the place of redundant rings';

/** The settings of older versions of corosync, which links have replaced. */
const rings: Record<string, SectionSchema> = {
  vsftype: unused(text('Membership filter of corosync 1.'), 'it was for corosync 1'),
  rrp_mode: text(
    `Coterie does not use this setting, because ${INSTEAD_OF_RINGS}. dlm_controld reads it, and by default uses SCTP instead of TCP if the value is anything other than none.`,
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
    'The number of the link that this section configures. The udp, udpu and iba transports support only link 0. Default: 0.',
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
    'Multicast address for the udp and iba transports. Default: an address that is derived from cluster_name.',
  ),
  broadcast: toggle(
    ['yes', 'no'],
    'no',
    'If yes, the udp transport sends to 255.255.255.255 instead of mcastaddr. Default: no.',
  ),
  mcastport: whole(
    'uint16',
    'Port of the link. The udp transport also uses the next lower port. Default: 5405 + linknumber.',
  ),
  ttl: whole(
    'uint8',
    'Time to live (TTL) of multicast packets. With 1, the packets do not pass any router. Only the udp transport uses this setting. Default: 1.',
  ),
  member: several(section({ memberaddr: text('Address of the node.') }, { additionalProperties: false }), {
    description:
      'Old versions of corosync used this section to list a node. It has no effect in Coterie, so use a nodelist instead.',
  }),
};

const totemKeys: Record<string, SectionSchema> = {
  version: {
    const: 2,
    type: 'integer',
    description: 'Version of the file format. It must be 2.',
    'x-icmap': 'uint32',
  },
  cluster_name: text(
    'Name of the cluster. The udp and iba transports derive their multicast address from it.',
  ),
  cluster_uuid: text('An identifier that pcs assigns to the cluster. Coterie does not use it.'),
  config_version: whole64(
    "A version number that you increase whenever you change the file. When a node joins the ring, it stops if its own version number is lower than another node's. A node whose value is 0 never stops for this reason.",
  ),
  transport: text(
    'The transport over which the nodes exchange packets: knet, udpu, udp, or a transport from another plugin. Default: knet.',
  ),
  ip_version: choice(
    ['ipv4', 'ipv6', 'ipv4-6', 'ipv6-4'],
    'IP version of the addresses. The values ipv4-6 and ipv6-4 allow both versions, and prefer the version named first if a host name resolves to both. Default: ipv6-4, or ipv4 with the udp transport.',
  ),
  crypto_model: unused(
    choice(['nss', 'openssl', 'gcrypt'], 'The library with which corosync encrypts.'),
    'Coterie encrypts with the OpenSSL of Node.js, which the others understand',
  ),
  crypto_cipher: choice(
    ['none', 'aes128', 'aes192', 'aes256', 'aes-128-cbc', 'aes-192-cbc', 'aes-256-cbc'],
    'The cipher that encrypts packets. It requires a transport that supports encryption, such as knet. The names that end in -cbc are aliases, so aes-256-cbc means aes256. Default: none, which lets any machine on the network read the packets.',
  ),
  crypto_hash: choice(
    ['none', 'md5', 'sha1', 'sha256', 'sha384', 'sha512'],
    'The HMAC hash that authenticates packets. It requires a transport that supports encryption. Default: none, which lets any machine on the network send packets to the ring.',
  ),
  secauth: toggle(
    ['on', 'off'],
    'off',
    'The value on is shorthand for "crypto_cipher: aes256" and "crypto_hash: sha256". If you also set crypto_cipher or crypto_hash, that setting takes precedence. Default: off.',
  ),
  keyfile: text(
    'Path of the file that contains the cluster key. All nodes must use the same key. Default: /etc/corosync/authkey.',
  ),
  key: text(
    'The cluster key itself, which must be at least 127 characters long. It is used only if keyfile is not set.',
  ),
  netmtu: wholeOr(
    AUTO,
    whole(
      'uint32',
      'Maximum size of a ring packet in bytes, at least 256. With udp and udpu, all nodes must use the same value. knet fragments packets that exceed the path MTU. With the value auto, the iba transport uses the largest size that its port supports. Default: 1500, or about 62000 with knet.',
    ),
  ),
  ip_dscp: text(
    'The class of service (DSCP) that lets routers prioritise the packets of knet, udpu and udp. Use a number from 0 to 63, or a name such as ef, cs6 or af41. Default: 0, which leaves the choice to the transport.',
  ),
  nodeid: {
    ...whole(
      'uint32',
      "This setting has no effect here. Set nodeid in the node's section of the nodelist instead.",
    ),
    'x-unused': 'nodelist.node.nodeid counts',
  },
  clear_node_high_bit: toggle(
    ['yes', 'no'],
    'no',
    'Whether the daemon clears the highest bit when it derives a nodeid from an IPv4 address. Default: no.',
  ),
  threads: { ...whole('uint32', 'This setting has no effect.'), 'x-unused': 'it was for corosync 2' },
  ...rings,
  block_unlisted_ips: toggle(
    ['yes', 'no'],
    'yes',
    'Whether the node drops packets from addresses that are not in the nodelist. Default: yes.',
  ),
  cancel_token_hold_on_retransmit: toggle(
    ['yes', 'no'],
    'no',
    'If yes, no node holds the token while retransmissions are pending. Default: no.',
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
      description:
        'Settings of the ring. They determine how the nodes reach each other, encrypt their packets and detect failures.',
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
