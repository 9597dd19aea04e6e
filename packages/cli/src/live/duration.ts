export const units = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
  ['s', 1],
] as const;

/** A time span with its two largest units, as in `2 h 5 min`. A clock that was set back makes none negative. */
export function duration(milliseconds: number): string {
  let seconds = Math.max(0, Math.floor(milliseconds / 1000));
  const first = units.findIndex(([, size]) => seconds >= size);
  if (first < 0) return '0 s';
  return units
    .slice(first, first + 2)
    .map(([unit, size]) => {
      const count = Math.floor(seconds / size);
      seconds -= count * size;
      return count === 0 ? '' : `${count} ${unit}`;
    })
    .join(' ')
    .trim();
}

/** As {@link duration}, for a measured difference: a late reading must not turn 30 days into 29 days and 23 hours. */
export function roundedDuration(milliseconds: number): string {
  const seconds = Math.abs(milliseconds) / 1000;
  const first = units.findIndex(([, size]) => seconds >= size);
  const step = first < 0 ? 1 : (units[first + 1]?.[1] ?? 1);
  return duration(Math.round(seconds / step) * step * 1000);
}
