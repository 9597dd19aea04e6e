import { formatRing } from '@coterie/contract';
import type { Origin, RingEvent, RingHappening } from './ring-event.js';

/**
 * A line of a trace. Its columns are the time in milliseconds, node.life, kind and details. All but the last have a
 * fixed width.
 */
export function traceLine({ at, node, life }: Origin, kind: string, details: string): string {
  const where = node === 0 ? '-' : `${node}.${life}`;
  return `${at.toFixed(3).padStart(12)} ${where.padEnd(10)} ${kind.padEnd(13)} ${details}`.trimEnd();
}

/** The column with the details of an event. */
export function ringDetails(event: RingHappening): string {
  switch (event.kind) {
    case 'start':
      return event.wall === undefined ? '' : new Date(event.wall).toISOString();
    case 'synchronised':
      return '';
    case 'fail':
      return event.how;
    case 'state':
      return `${event.state.padEnd(12)} ${event.cause}`;
    case 'transitional':
    case 'regular':
      return `${formatRing(event.ring).padEnd(8)} [${event.members.join(' ')}]`;
    case 'originate':
      return `${formatRing(event.ring).padEnd(8)} #${event.seq} ${hex(event.content)}`;
    case 'stable':
      return `${formatRing(event.ring).padEnd(8)} #${event.seq}`;
    case 'deliver':
      return `${formatRing(event.ring).padEnd(8)} #${event.seq} ${hex(event.content)} from ${event.from}`;
  }
}

/** Ends a line that a process left incomplete when it died. The next run of the node writes it. */
export const TORN = '~';

const LINE = /^ *(\d+\.\d{3}) (?:-|(\d+)\.(\d+)) +([a-z-]+) *(.*)$/;
const RING = '([0-9a-f]+)\\.([0-9a-f]+) +';
const CONFIGURATION = new RegExp(`^${RING}\\[([\\d ]*)\\]$`);
/** The details of the events that are about a ring. */
const DETAILS = {
  transitional: CONFIGURATION,
  regular: CONFIGURATION,
  stable: new RegExp(`^${RING}#(\\d+)$`),
  originate: new RegExp(`^${RING}#(\\d+) ([0-9a-f]{8})$`),
  deliver: new RegExp(`^${RING}#(\\d+) ([0-9a-f]{8}) from (\\d+)$`),
};

/**
 * Parses a line of a trace. Returns `other` if the line is torn or is not about a ring, and undefined if it is not from
 * a trace.
 */
export function parseRingLine(line: string): RingEvent | 'other' | undefined {
  if (line.endsWith(TORN)) return 'other';
  const [, at, node, life, kind, details = ''] = LINE.exec(line) ?? [];
  if (at === undefined || kind === undefined) return undefined;
  const happening = parseHappening(kind, details);
  if (happening === undefined || happening === 'other') return happening;
  if (node === undefined) return undefined;
  return { at: Number(at), node: Number(node), life: Number(life), ...happening };
}

function parseHappening(kind: string, details: string): RingHappening | 'other' | undefined {
  switch (kind) {
    case 'start': {
      if (details === '') return { kind };
      const wall = Date.parse(details);
      return Number.isNaN(wall) ? undefined : { kind, wall };
    }
    case 'synchronised':
      return details === '' ? { kind } : undefined;
    case 'fail':
      return { kind, how: details };
    case 'state': {
      const [, state, cause] = /^(\S+) +(.*)$/.exec(details) ?? [];
      return state === undefined || cause === undefined ? undefined : { kind, state, cause };
    }
    default:
      return Object.hasOwn(DETAILS, kind) ? parseOfRing(kind as keyof typeof DETAILS, details) : 'other';
  }
}

function parseOfRing(kind: keyof typeof DETAILS, details: string): RingHappening | undefined {
  const [, representative = '', sequence = '', first = '', hash = '', from] =
    DETAILS[kind].exec(details) ?? [];
  const ring = { representative: parseInt(representative, 16), sequence: parseInt(sequence, 16) };
  if (!Number.isSafeInteger(ring.sequence) || !Number.isSafeInteger(ring.representative)) return undefined;
  if (kind === 'transitional' || kind === 'regular')
    return { kind, ring, members: first.split(' ').filter(Boolean).map(Number) };
  const seq = Number(first);
  const content = parseInt(hash, 16);
  if (kind === 'stable') return { kind, ring, seq };
  return kind === 'originate'
    ? { kind, ring, seq, content }
    : { kind, ring, seq, from: Number(from), content };
}

function hex(hash: number): string {
  return hash.toString(16).padStart(8, '0');
}
