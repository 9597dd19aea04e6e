import cliTruncate from 'cli-truncate';
import stringWidth from 'string-width';

/** Shortens a line to `width` columns. Its colours still end. */
export function truncate(line: string, width: number): string {
  const shortened = cliTruncate(line, width);
  // The library keeps a wide character that straddles the limit.
  return stringWidth(shortened) > width ? cliTruncate(line, width - 1) : shortened;
}
