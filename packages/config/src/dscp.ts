import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';

/** The classes of service that corosync knows by name (get_dscp_value in coroparse.c). */
const classes: ReadonlyMap<string, number> = new Map([
  ...Array.from({ length: 8 }, (_, n) => [`cs${n}`, 8 * n] as const),
  ...[1, 2, 3, 4].flatMap((n) => [1, 2, 3].map((drop) => [`af${n}${drop}`, 8 * n + 2 * drop] as const)),
  ['ef', 46],
]);
const MAX_DSCP = 63;

/**
 * Reads `totem.ip_dscp`. 0: the packets get the transport's own class. corosync refuses other texts, but the first
 * versions of Coterie did not read the setting, and took any.
 */
export function classOfService({ value, lines }: Interpreted, problems: Problems): number {
  const text = value['ip_dscp'];
  if (typeof text !== 'string') return 0;
  const dscp = classes.get(text) ?? numberOf(text);
  if (dscp !== undefined && dscp <= MAX_DSCP) return dscp;
  problems.warning(
    'COTERIE_W_CONFIG_IGNORED',
    lines.get('/ip_dscp') ?? 0,
    `totem.ip_dscp has no effect: it is ${shown(text)}, and must be in the range 0..${MAX_DSCP} or one of ${[...classes.keys()].join(', ')}.`,
  );
  return 0;
}

/** Reads a number as strtol does: decimal, hexadecimal after `0x`, octal after `0`. */
function numberOf(text: string): number | undefined {
  if (/^0[0-7]+$/.test(text)) return parseInt(text, 8);
  return /^(0x[0-9a-f]+|0|[1-9][0-9]*)$/i.test(text) ? Number(text) : undefined;
}
