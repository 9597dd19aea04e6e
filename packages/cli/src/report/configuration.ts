import type { Section } from '@coterie/config';

/**
 * The settings that a report shows, by section. All others are left out, whatever their names: a key may stand under a
 * misspelled one.
 */
const shown: Readonly<Record<string, string>> = {
  totem:
    'version cluster_name transport token token_retransmit token_warning token_coefficient token_max token_linger failure_timeout quarantine goodbye_delay hold join send_join consensus merge downcheck fail_recv_const seqno_unchanged_const heartbeat_failures_allowed max_network_delay window_size max_messages miss_count_const cancel_token_hold_on_retransmit netmtu link_mode knet_mtu knet_pmtud_interval knet_compression_model knet_compression_threshold knet_compression_level ip_version ip_dscp secauth crypto_model crypto_cipher crypto_hash config_version block_unlisted_ips',
  interface:
    'linknumber ringnumber bindnetaddr broadcast mcastaddr mcastport ttl knet_link_priority knet_ping_interval knet_ping_timeout knet_ping_precision knet_pong_count knet_transport',
  nodelist: '',
  node: 'nodeid name quorum_votes',
  quorum:
    'provider expected_votes votes two_node wait_for_all last_man_standing last_man_standing_window auto_tie_breaker auto_tie_breaker_node allow_downscale',
  logging: 'to_stderr to_logfile to_syslog timestamp debug',
  system: 'qb_ipc_type',
};
const NODE_ADDRESS = /^ring[0-7]_(addr|port)$/;
/** No key is that short, and no part of one that was broken into lines looks like a line of the file. */
const PLAIN = /^[\w.:/-]{0,64}$/;

export interface Cleaned {
  /** Without comments, secrets, and whatever might be one. */
  readonly text: string;
  /** The values and words that were left out, the longest first. */
  readonly secrets: readonly string[];
}

/** Shorter words are no secrets, and stand in many texts. */
const MIN_SECRET_CHARS = 8;

/**
 * The configuration for people who must not know its secrets.
 * @param source the file
 * @param root what it says
 */
export function withoutSecrets(source: string, root: Section): Cleaned {
  const lines: string[] = [];
  const hidden: string[] = [];
  const visit = (section: Section, known: boolean, indent: string): void => {
    const names = known ? shown[section.name]!.split(' ') : [];
    for (const item of section.items) {
      if (item.kind === 'section') {
        const open = Object.hasOwn(shown, item.name);
        lines.push(`${indent}${open ? item.name : '(another section)'} {`);
        visit(item, open, `${indent}  `);
        lines.push(`${indent}}`);
        continue;
      }
      const { key, value, line } = item;
      const open = names.includes(key) || (known && section.name === 'node' && NODE_ADDRESS.test(key));
      if (open && PLAIN.test(value)) lines.push(`${indent}${key}: ${value}`);
      else {
        lines.push(`${indent}(line ${line} is redacted)`);
        hidden.push(value);
      }
    }
  };
  visit(root, false, '');
  const text = `${lines.join('\n')}\n`;
  // Nothing quotes comments. What has no colon may be the rest of a key that was broken into lines.
  const values = source
    .split(/[\r\n]+/)
    .map((line) => (/^\s*#/.test(line) ? '' : line.replace(/^[^:=]*[:=]/, '')));
  const words = values.flatMap((each) => each.split(/[^\x21-\x7e]+|[:={}]+/));
  const secrets = new Set(
    [...hidden, ...words].filter((each) => each.length >= MIN_SECRET_CHARS && !text.includes(each)),
  );
  return { text, secrets: [...secrets].sort((a, b) => b.length - a.length) };
}

/** A text in which the secrets are replaced, also where they stand in JSON. */
export function cleaned(text: string, secrets: readonly string[]): string {
  return secrets.reduce((rest, secret) => {
    const quoted = JSON.stringify(secret).slice(1, -1);
    return rest.replaceAll(secret, '(redacted)').replaceAll(quoted, '(redacted)');
  }, text);
}
