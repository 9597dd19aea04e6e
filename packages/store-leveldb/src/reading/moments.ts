/* The times that operators give to `--at`, `--since` and `--until`. */

export const LATEST = Infinity;

const DAY_MS = 86_400_000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS };
const AGE = /^(\d{1,6})([smhd])$/;
const TIME = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?):(\d\d)(?::(\d\d)(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)?$/;

/**
 * Reads `latest`, an age such as `10m`, a local time of today such as `14:05`, or a date with a time.
 * @throws RangeError if the text names no moment, or two
 */
export function momentOf(text: string, now = Date.now()): number {
  const word = text.trim();
  if (word.toLowerCase() === 'latest') return LATEST;
  const [, amount, unit] = AGE.exec(word) ?? [];
  if (unit !== undefined) return now - Number(amount) * UNIT_MS[unit]!;
  const [, date, hours = '', minutes, seconds = '00', fraction = '', zone] =
    TIME.exec(word.toUpperCase()) ?? [];
  const day = date ?? momentText(now).slice(0, 10);
  const clock = `${hours.padStart(2, '0')}:${minutes}:${seconds}`;
  const asUtc = Date.parse(`${day}T${clock}${fraction}Z`);
  const zoned = Date.parse(`${day}T${clock}${fraction}${zone ?? 'Z'}`);
  // Date.parse turns 30 February into March, and 24:00 into the next day.
  const exists = !Number.isNaN(zoned) && new Date(asUtc).toISOString().startsWith(`${day}T${clock}`);
  if (!exists || (zone !== undefined && date === undefined))
    throw new RangeError(
      `${word} is not a time. Write 14:05, 2030-01-31T14:05, 2030-01-31T14:05Z, 10m or latest`,
    );
  if (zone !== undefined) return zoned;
  const moment = localMoment(word, asUtc);
  // The operator may be in another zone than this machine, so yesterday would be a guess.
  if (date === undefined && moment > now)
    throw new RangeError(
      `${word} is in the future, because it is ${momentText(now)} here. For yesterday, write ${momentText(now - DAY_MS).slice(0, 10)}T${clock}`,
    );
  return moment;
}

/** @param asUtc the moment at which clocks in UTC show the given date and time */
function localMoment(word: string, asUtc: number): number {
  const offsets = new Set([offsetAt(asUtc - DAY_MS), offsetAt(asUtc + DAY_MS)]);
  const moments = [...offsets]
    .map((offset) => asUtc - offset)
    .filter((each) => each + offsetAt(each) === asUtc);
  if (moments.length === 1) return moments[0]!;
  throw new RangeError(
    moments.length === 0
      ? `${word} does not exist in this time zone, because the clocks were put forward`
      : `${word} occurs twice in this time zone, because the clocks were put back. Write ${moments.map(momentText).join(' or ')}`,
  );
}

function offsetAt(moment: number): number {
  return -Math.round(new Date(moment).getTimezoneOffset()) * 60_000;
}

/** The local time with its offset, in a form that {@link momentOf} reads. */
export function momentText(moment: number): string {
  const offset = offsetAt(moment);
  const zone = `${offset < 0 ? '-' : '+'}${new Date(Math.abs(offset)).toISOString().slice(11, 16)}`;
  return new Date(moment + offset).toISOString().replace('Z', offset === 0 ? 'Z' : zone);
}
