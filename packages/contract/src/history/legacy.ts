import type { GatherReason, LinkDownReason, ShutdownReason } from '../diagnostics/reasons.js';
import type { HistoryRecord } from './record.js';

/*
 * Old history files contain reasons as text alone. These are their words, so the patterns never change. Nothing else
 * may read the text of a reason.
 */

type Wording<Code> = readonly (readonly [RegExp, Code])[];

const links: Wording<LinkDownReason> = [
  [/^the link is not open here/, 'closed'],
  [/^has no address\b/, 'noAddress'],
  [/^its name does not resolve/, 'unresolved'],
  [/\bkey\b.*\bdiffers\b/, 'keyMismatch'],
  [/^(it has not answered yet|no answer since)/, 'noResponse'],
];

const shutdowns: Wording<ShutdownReason> = [
  [/^asked to by\b/, 'asked'],
  [/^told to by\b/, 'killed'],
  [/^config_version/, 'configVersion'],
];

/** Only the reasons to leave the operational state were ever recorded. */
const gathers: Wording<GatherReason> = [
  [/^the token was lost/, 'tokenLost'],
  [/^failed to receive/, 'failedToReceive'],
  [/^foreign message/, 'foreignMessage'],
  [/^merge during join/, 'joinWithNews'],
  [/^merge/, 'foreignRing'],
  [/^join/, 'join'],
  [/^(interface change|the interface of this node)/, 'interfaceChanged'],
  [/^two nodes do not reach/, 'apart'],
  [/^a program has set/, 'forced'],
  [/^an engine has failed/, 'engineRestarted'],
  [/^a message was cut/, 'resynchronise'],
];

function codeIn<Code>(wording: Wording<Code>, text = ''): Code | undefined {
  return wording.find(([pattern]) => pattern.test(text))?.[1];
}

/**
 * Converts the text that an earlier release stored in `runtime.links.*.reason` to a reason code. Returns undefined if
 * the text is not recognised.
 */
export function legacyLinkCode(text: string | undefined): LinkDownReason | undefined {
  return codeIn(links, text);
}

/**
 * Converts the text that an earlier release stored in `runtime.ring.changes.*.reason` to a reason code. Returns
 * undefined if the text is not recognised.
 */
export function legacyGatherCode(text: string): GatherReason | undefined {
  return codeIn(gathers, text);
}

const wordings = { link: links, end: shutdowns, left: gathers, asked: gathers } as const;

/**
 * Adds the reason code to a record of an earlier release, which stored the reason only as text. Other records are
 * returned unchanged.
 */
export function withCode(record: HistoryRecord): HistoryRecord {
  if (!(record.kind in wordings) || !('why' in record) || 'code' in record) return record;
  const code = codeIn<string>(wordings[record.kind as keyof typeof wordings], record.why);
  return code === undefined ? record : ({ ...record, code } as HistoryRecord);
}
