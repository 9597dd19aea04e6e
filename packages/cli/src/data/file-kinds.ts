/* Tells the formats of files apart, and says what to do with those that cannot be imported. */

export const BINARY_ADVICE =
  'Save a text file as UTF-8 and a spreadsheet as "CSV UTF-8", and unpack a zip archive or a compressed file. For a database, see "coterie import --help"';

export const COPY_ADVICE =
  "Its backslashes are doubled, as by psql's \\copy, which also changes other rows: export with psql -At -c instead";

export const CSV_COMMAND = "psql -c 'COPY t TO STDOUT CSV HEADER'";

export const PSQL_ADVICE = `it is a table that psql has formatted: export with psql -At and row_to_json, or with ${CSV_COMMAND}`;

/** @param head the beginning of a file */
export function formatOf(head: string): 'json' | 'psql' | 'csv' {
  // Files that were joined have a byte order mark each, and DOS ends a file with Ctrl-Z.
  if (['', '{', '[', '\x1a'].includes(head.trimStart().charAt(0))) return 'json';
  return /^-{3}[-+]*$/.test(head.split(/\r?\n|\r/, 2)[1] ?? '') ? 'psql' : 'csv';
}
