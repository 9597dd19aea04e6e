/** Compares what takes effect, for each setting that corosync accepts although it is mistyped. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { describeWith, program, root, until } from '@coterie/test-support';
import { Cluster, type Kind } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { newKey, writeKey } from '@coterie/test-support/cluster/keys';
import { known } from '@coterie/test-support/cluster/same-tools';

const needs = [root, ...['corosync', 'corosync-cmapctl', 'gcc', 'ip', 'nsenter', 'setpriv'].map(program)];
const PATIENCE = 60_000;
const own = { etc: '/etc/corosync', logs: '/var/log/corosync', lib: '/var/lib/corosync' };

/** A section, and its lines as `key: value`. The lines of `node` are those of node 1. */
type Settings = Readonly<Record<string, readonly string[]>>;

const lines = (text: string): string[] => text.split(/,\s+/);
/** No value is the default. */
const SETTINGS: Settings = {
  totem: lines(`cluster_name: shop, config_version: 10, ip_version: ipv4, secauth: on, crypto_cipher: aes128,
    crypto_hash: sha512, crypto_model: openssl, link_mode: active, netmtu: 1400, knet_mtu: 1300, knet_pmtud_interval: 20,
    knet_compression_model: zlib, knet_compression_threshold: 200, knet_compression_level: 3, clear_node_high_bit: yes,
    token: 4000, token_coefficient: 100, token_warning: 50, token_retransmits_before_loss_const: 10,
    token_retransmit: 300, hold: 100, join: 60, send_join: 10, consensus: 6000, merge: 300, downcheck: 2000,
    fail_recv_const: 3000, seqno_unchanged_const: 40, heartbeat_failures_allowed: 3, max_network_delay: 60,
    window_size: 100, max_messages: 20, miss_count_const: 10, block_unlisted_ips: no,
    cancel_token_hold_on_retransmit: yes`),
  interface: lines(`mcastport: 5410, knet_link_priority: 10, knet_ping_interval: 500, knet_ping_timeout: 1500,
    knet_ping_precision: 1000, knet_pong_count: 3, knet_transport: udp`),
  node: lines('name: one, quorum_votes: 3'),
  quorum: lines(`expected_votes: 10, votes: 2, two_node: 1, wait_for_all: 1, last_man_standing: 1,
    last_man_standing_window: 20000, allow_downscale: 1, expected_votes_tracking: 1`),
  logging: lines(
    'timestamp: on, to_logfile: no, debug: off, logfile_priority: notice, syslog_facility: local0',
  ),
  system: lines('priority: 10, qb_ipc_type: socket, move_to_root_cgroup: no'),
};

const WORDS: Readonly<Record<string, string>> = { on: 'yes', yes: 'on', off: 'no', no: 'off', 1: '2' };
/** Each returns the value as it is mistyped. With several, the setting is repeated. */
const MISTAKES: Readonly<Record<string, (value: string) => string | string[]>> = {
  'no mistake': (value) => value,
  'a comment behind the value': (value) => `${value} # as agreed`,
  quotes: (value) => `"${value}"`,
  'a semicolon': (value) => `${value};`,
  'upper case, or a leading zero': (value) => (/^\d/.test(value) ? `0${value}` : value.toUpperCase()),
  'the word of another switch, or a sign': (value) => WORDS[value] ?? `+${value}`,
  'zero, or true': (value) => (/^\d/.test(value) ? '0' : 'true'),
  'no value': () => '',
  'an earlier line with another value': (value) => [/^\d/.test(value) ? '0' : value, value],
};

/** How people write the tie-breaker, and the warning that says what takes effect. */
const TIE_BREAKERS: Readonly<Record<string, string | undefined>> = {
  '1 2': undefined,
  '1 # the main site': 'counts as "1"',
  '2 # the main site': 'counts as "2"',
  '2,1': 'counts as "2"',
  '1, 2': 'counts as "1"',
  '2 0 1': 'counts as "2"',
  'lowest # the main site': 'has no effect',
  '"1"': 'has no effect',
};

/** The keys that describe this run, and no setting. */
const UNCOMPARED = /^(internal_configuration|runtime\.(services|members|blackbox|force_gather)|config\.)/;

describeWith(needs, 'a setting has the value that corosync reads', function () {
  this.timeout(180_000);
  const key = newKey();

  /** Calls `use` with a cluster of two nodes, and a function that writes node 1's file and returns its path. */
  async function withNode<T>(
    kind: Kind,
    use: (cluster: Cluster, write: (settings: Settings) => string) => Promise<T>,
  ): Promise<T> {
    const hosts = await Hosts.create([1, 2]);
    const cluster = Cluster.create({ transport: 'knet', nodes: [kind, kind], library: 'libcpg', own }, hosts);
    const file = join(cluster.folder, '1', 'corosync.conf');
    writeKey(join(cluster.folder, '1', 'etc'), key);
    const write = (settings: Settings): string => {
      const section = (name: string, ...fixed: string[]): string =>
        [`${name} {`, ...fixed, ...(settings[name] ?? []), '}'].join('\n');
      const node = (id: number): string => `nodeid: ${id}\nring0_addr: ${hosts.address(id, 0)}`;
      const keyFile = `keyfile: ${join(cluster.folder, '1', 'etc', 'authkey')}`;
      const sections = [
        section(
          'totem',
          'version: 2',
          settings['totem'] ? keyFile : 'crypto_cipher: none',
          section('interface', 'linknumber: 0'),
        ),
        `nodelist {\n${section('node', node(1))}\nnode {\n${node(2)}\nname: two\n}\n}`,
        section('quorum', 'provider: corosync_votequorum'),
        section('logging', 'to_stderr: yes', 'to_syslog: no'),
        section('system', 'sched_rr: no'),
      ];
      writeFileSync(file, `${sections.join('\n')}\n`);
      return file;
    };
    try {
      return await use(cluster, write);
    } finally {
      await cluster.dispose(false);
    }
  }

  /** Mistypes each setting for which corosync then still accepts the file. */
  function mistyped(mistake: (value: string) => string | string[]): Promise<Settings> {
    return withNode('corosync', (cluster, write) => {
      let settings: Settings = {};
      for (const [section, all] of Object.entries(SETTINGS))
        for (const [name, value] of all.map((line) => line.split(': '))) {
          // Unlike corosync, Coterie refuses a file that asks for encryption in vain.
          const added = [name === 'secauth' ? value : mistake(value!)]
            .flat()
            .map((each) => `${name}: ${each}`);
          // corosync checks this one only at its start.
          if (name === 'priority' && !added.every((line) => /: \+?\d*$/.test(line))) continue;
          const tried = { ...settings, [section]: [...(settings[section] ?? []), ...added] };
          const [file, ...args] = cluster.hosts.on(1, 'corosync', '-t', '-c', write(tried));
          if (spawnSync(file, args).status === 0) settings = tried;
        }
      return Promise.resolve(settings);
    });
  }

  /** What node 1 shows when it runs alone. */
  function effect(kind: Kind, settings: Settings): Promise<{ shown: string[]; log: string }> {
    return withNode(kind, async (cluster, write) => {
      const file = write(settings);
      const node = cluster.node(1);
      await node.start();
      let quorum = '';
      const hasRing = async (): Promise<boolean> => {
        assert.ok(node.running, `${kind} has ended:\n${node.log()}`);
        quorum = (await node.run('corosync-quorumtool', '-s', '-i')).output;
        return /^Nodes: +1$/m.test(quorum);
      };
      await until(hasRing, () => `${kind} with\n${readFileSync(file, 'utf8')}${node.log()}`, PATIENCE, 200);
      const keys = known((await node.run('corosync-cmapctl')).output).replaceAll(
        /^(?!\S+ \(\w+\)).*\n/gm,
        '',
      );
      const shown = `${keys}${quorum}nice ${getPriority(node.pid)}`
        .replaceAll(cluster.folder, '')
        // corosync shows the number of this switch as it is written.
        .replace(/(?<=votequorum\.two_node \(u8\) = )[1-9]\d*/, '1')
        .split('\n')
        .filter((row) => !UNCOMPARED.test(row) && !/^(Date|Ring ID):/.test(row));
      return { shown, log: node.log() };
    });
  }

  /** Returns the log of coteried. */
  async function compare(settings: Settings): Promise<string> {
    const [theirs, ours] = await Promise.all([effect('corosync', settings), effect('coteried', settings)]);
    assert.deepEqual(ours.shown, theirs.shown);
    return ours.log;
  }

  for (const [what, mistake] of Object.entries(MISTAKES))
    it(`with ${what}`, async () => {
      const settings = await mistyped(mistake);
      if (what === 'no mistake') assert.deepEqual(settings, SETTINGS);
      assert.notDeepEqual(settings, {});
      await compare(settings);
    });

  for (const [text, warning] of Object.entries(TIE_BREAKERS))
    it(`with auto_tie_breaker_node: ${text}`, async () => {
      const log = await compare({ quorum: ['auto_tie_breaker: 1', `auto_tie_breaker_node: ${text}`] });
      assert.equal(/auto_tie_breaker_node (counts as "[^"]*"|has no effect)/.exec(log)?.[1], warning);
    });
});
