import { Flags } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';

const units: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * A time as `2026-12-24 02:00`, in the time zone of this machine, or as `90m`: so long ago. In milliseconds since the
 * Unix epoch.
 */
export const timeFlag = Flags.custom<number>({
  helpValue: 'TIME',
  parse: async (text) => {
    const [, count, unit = ''] = /^(\d{1,9})([smhd])$/.exec(text) ?? [];
    const time = count === undefined ? Date.parse(text) : Date.now() - Number(count) * units[unit]!;
    if (!Number.isNaN(time)) return time;
    throw new CoterieError('COTERIE_E_USAGE', `"${text}" is not a time such as "2026-12-24 02:00" or "90m"`);
  },
});

/** `2026-12-24 02:00:11.250 +01:00`, in the time zone of this machine. */
export function localTime(at: number): string {
  const date = new Date(at);
  const part = (number: number, digits = 2) => `${number}`.padStart(digits, '0');
  const day = [part(date.getFullYear(), 4), part(date.getMonth() + 1), part(date.getDate())].join('-');
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()].map((each) => part(each)).join(':');
  const east = -date.getTimezoneOffset();
  const offset = `${part(Math.floor(Math.abs(east) / 60))}:${part(Math.abs(east) % 60)}`;
  return `${day} ${clock}.${part(date.getMilliseconds(), 3)} ${east < 0 ? '-' : '+'}${offset}`;
}
