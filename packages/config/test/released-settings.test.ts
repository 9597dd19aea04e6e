import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { SectionSchema } from '../dist/configuration.js';
import { load, threeNodes, totem } from './files.js';

/**
 * The settings of version 0.1.0, and values that it took: the names, or the lowest and the highest number. Never remove
 * one, because a daemon has to start with the files that it started with.
 */
const released: Readonly<Record<string, string>> = {
  'totem.version': '2',
  'totem.cluster_name': 'abc',
  'totem.cluster_uuid': 'abc',
  'totem.config_version': '5',
  'totem.ip_version': 'ipv4 ipv4-6 ipv6-4',
  'totem.crypto_model': 'nss openssl gcrypt',
  'totem.crypto_cipher': 'none',
  'totem.crypto_hash': 'none',
  'totem.secauth': 'off',
  'totem.keyfile': 'abc',
  'totem.key': 'abc',
  'totem.netmtu': '0 65507',
  'totem.ip_dscp': 'EF',
  'totem.nodeid': '0 4294967295',
  'totem.clear_node_high_bit': 'yes no',
  'totem.threads': '0 4294967295',
  'totem.rrp_mode': 'abc',
  'totem.block_unlisted_ips': 'yes no',
  'totem.cancel_token_hold_on_retransmit': 'yes no',
  'totem.interface.linknumber': '0',
  'totem.interface.ringnumber': '0',
  'totem.interface.bindnetaddr': '10.0.0.0',
  'totem.interface.mcastaddr': '239.192.1.1',
  'totem.interface.broadcast': 'yes no',
  'totem.interface.mcastport': '1 65535',
  'totem.interface.ttl': '1',
  'totem.interface.member.memberaddr': '10.0.0.2',
  'totem.interface.knet_link_priority': '0 255',
  'totem.interface.knet_ping_interval': '0 4294967295',
  'totem.interface.knet_ping_timeout': '0 4294967295',
  'totem.interface.knet_ping_precision': '0 4294967295',
  'totem.interface.knet_pong_count': '0 4294967295',
  'totem.interface.knet_transport': 'udp sctp',
  'totem.token': '0 20000',
  'totem.token_coefficient': '0 20000',
  'totem.token_warning': '0 100',
  'totem.token_retransmits_before_loss_const': '0 100',
  'totem.token_retransmit': '0 20000',
  'totem.hold': '0 20000',
  'totem.join': '0 1000',
  'totem.send_join': '0 20000',
  'totem.consensus': '0 20000',
  'totem.merge': '0 20000',
  'totem.downcheck': '0 20000',
  'totem.max_network_delay': '0 20000',
  'totem.fail_recv_const': '0 4294967295',
  'totem.seqno_unchanged_const': '0 4294967295',
  'totem.heartbeat_failures_allowed': '0 4294967295',
  'totem.window_size': '0 1000',
  'totem.max_messages': '0 1000',
  'totem.miss_count_const': '0 4294967295',
  'totem.knet_pmtud_interval': '0 4294967295',
  'totem.knet_mtu': '0 4294967295',
  'totem.knet_compression_model': 'abc',
  'totem.knet_compression_threshold': '0 4294967295',
  'totem.knet_compression_level': '-2147483648 2147483647',
  'totem.link_mode': 'passive active rr',
  'nodelist.node.ring0_addr': 'abc',
  'nodelist.node.ring0_port': '1 65535',
  'nodelist.node.nodeid': '5 4294967295',
  'nodelist.node.name': 'abc',
  'nodelist.node.quorum_votes': '0 4294967295',
  'logging.to_stderr': 'yes no on off',
  'logging.to_logfile': 'yes no on off',
  'logging.to_syslog': 'yes no on off',
  'logging.to_file': 'yes no on off',
  'logging.logfile': 'abc',
  'logging.logfile_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.syslog_facility': 'auth local7',
  'logging.syslog_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.syslog_level': 'alert crit debug emerg err error info notice warning trace',
  'logging.debug': 'off on trace',
  'logging.timestamp': 'off on hires',
  'logging.fileline': 'on off',
  'logging.function_name': 'on off',
  'logging.blackbox': 'on off',
  'logging.logger_subsys.to_stderr': 'yes no on off',
  'logging.logger_subsys.to_logfile': 'yes no on off',
  'logging.logger_subsys.to_syslog': 'yes no on off',
  'logging.logger_subsys.to_file': 'yes no on off',
  'logging.logger_subsys.logfile': 'abc',
  'logging.logger_subsys.logfile_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.logger_subsys.syslog_facility': 'auth local7',
  'logging.logger_subsys.syslog_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.logger_subsys.syslog_level': 'alert crit debug emerg err error info notice warning trace',
  'logging.logger_subsys.debug': 'off on trace',
  'logging.logger_subsys.subsys': 'abc',
  'logging.logging_daemon.to_stderr': 'yes no on off',
  'logging.logging_daemon.to_logfile': 'yes no on off',
  'logging.logging_daemon.to_syslog': 'yes no on off',
  'logging.logging_daemon.to_file': 'yes no on off',
  'logging.logging_daemon.logfile': 'abc',
  'logging.logging_daemon.logfile_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.logging_daemon.syslog_facility': 'auth local7',
  'logging.logging_daemon.syslog_priority': 'alert crit debug emerg err error info notice warning trace',
  'logging.logging_daemon.syslog_level': 'alert crit debug emerg err error info notice warning trace',
  'logging.logging_daemon.debug': 'off on trace',
  'logging.logging_daemon.name': 'abc',
  'logging.logging_daemon.subsys': 'abc',
  'system.qb_ipc_type': 'native shm socket',
  'system.sched_rr': 'yes no',
  'system.priority': 'abc',
  'system.move_to_root_cgroup': 'yes no auto',
  'system.allow_knet_handle_fallback': 'yes no',
  'system.state_dir': 'abc',
  'resources.watchdog_device': 'abc',
  'resources.watchdog_timeout': '0 4294967295',
  'uidgid.uid': '5',
  'uidgid.gid': '5',
  'pload.count': '0 4294967295',
  'pload.size': '0 4294967295',
  'quorum.provider': 'abc',
  'quorum.expected_votes': '1 4294967295',
  'quorum.votes': '0 4294967295',
  'quorum.two_node': '0 1',
  'quorum.wait_for_all': '0 1',
  'quorum.last_man_standing': '0 1',
  'quorum.last_man_standing_window': '0 4294967295',
  'quorum.auto_tie_breaker': '0 1',
  'quorum.auto_tie_breaker_node': '5',
  'quorum.allow_downscale': '0 1',
  'quorum.expected_votes_tracking': '0 1',
  'quorum.cancel_wait_for_all': '0 1',
  'quorum.device.model': 'abc',
  'quorum.device.votes': '0 4294967295',
  'quorum.device.timeout': '1 4294967295',
  'quorum.device.sync_timeout': '1 4294967295',
  'quorum.device.master_wins': '0 1',
  'quorum.device.net.host': 'abc',
  'quorum.device.net.port': '1 65535',
  'quorum.device.net.algorithm': 'ffsplit lms test 2nodelms',
  'quorum.device.net.tie_breaker': '5',
  'quorum.device.net.keep_active_partition_tie_breaker': 'on off',
  'quorum.device.net.tls': 'on off required',
  'quorum.device.net.connect_timeout': '1 4294967295',
  'quorum.device.net.force_ip_version': '0 6',
  'quorum.device.heuristics.mode': 'on sync off',
  'quorum.device.heuristics.timeout': '1 4294967295',
  'quorum.device.heuristics.sync_timeout': '1 4294967295',
  'quorum.device.heuristics.interval': '1 4294967295',
  'sam.process.name': 'abc',
  'sam.process.command': 'abc',
  'sam.process.user': 'abc',
  'sam.process.policy': 'restart quit',
  'sam.process.requires_quorum': 'yes no',
  'sam.process.health_check': 'exit pipe',
  'sam.process.health_interval': '100 4294967295',
  'sam.process.warn_signal': 'SIGTERM SIGINT SIGHUP SIGQUIT SIGUSR1 SIGUSR2 SIGKILL',
  'sam.process.kill_timeout': '0 80000',
  'sam.process.backoff': '100 4294967295',
  'sam.process.backoff_max': '100 4294967295',
  'sam.process.max_restarts': '1 4294967295',
  'sam.process.on_daemon_stop': 'stop keep',
};

/** What a section needs besides the setting. */
const needed: Readonly<Record<string, string>> = {
  'nodelist.node': 'ring0_addr: 10.0.0.9\nnodeid: 9\n',
  'logging.logger_subsys': 'subsys: CPG\n',
  'logging.logging_daemon': 'name: corosync\n',
  'sam.process': 'name: web\ncommand: serve\n',
};

describe('A configuration file of any release', () => {
  const pluginSchemas = new Map(['quorum', 'sam'].map((name) => [name, schemaOf(name)]));

  for (const [setting, values] of Object.entries(released)) {
    it(`may still say ${setting}`, () => {
      for (const value of values.split(' ')) {
        const { problems } = load(totem + threeNodes + inSections(setting, value), { pluginSchemas });
        const refused = problems.filter(
          ({ severity, code }) => severity === 'error' || code.endsWith('_UNOWNED'),
        );
        assert.deepEqual(refused, [], value);
      }
    });
  }
});

function inSections(setting: string, value: string): string {
  const sections = setting.split('.');
  const key = sections.pop();
  const open = sections.map((name) => `${name} {\n`).join('');
  return `${open}${needed[sections.join('.')] ?? ''}${key}: ${value}\n${'}\n'.repeat(sections.length)}`;
}

function schemaOf(plugin: string): SectionSchema {
  const file = new URL(`../../engine-${plugin}/config.schema.json`, import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8')) as SectionSchema;
}
