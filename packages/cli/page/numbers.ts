/** A rate: whole numbers, but one below one a second is not nothing. Undefined: not counted yet. */
export function rate(value: number | undefined): string {
  if (value === undefined) return '…';
  return value > 0 && value < 1 ? '<1' : Math.round(value).toLocaleString('en');
}

export function megabytes(bytes: number | undefined): string {
  return bytes === undefined ? '…' : (bytes / 1e6).toFixed(bytes > 0 && bytes < 1e5 ? 3 : 1);
}

export function milliseconds(value: number): string {
  return value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0);
}

const moments = new Intl.DateTimeFormat('en', {
  ...{ month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', second: '2-digit' },
  hourCycle: 'h23',
});

/** In the time zone of the browser. Its spaces do not allow a line break. */
export function moment(at: number): string {
  return moments.format(at).replaceAll(' ', '\u00a0');
}
