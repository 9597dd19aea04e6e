/* Names the files that people take for JSON, and says what to do with each. */

export const BINARY_ADVICE =
  'Save a text file as UTF-8, and unpack a zip archive or a compressed file. For a spreadsheet or a database, see "coterie import --help"';

export const COPY_ADVICE =
  "Its backslashes are doubled, as by psql's \\copy, which also changes other rows: export with psql -At -c instead";

/** @param text the beginning of a file that is no JSON */
export function adviceForText(text: string): string | undefined {
  const [first = '', second = ''] = text.split(/\r?\n|\r/, 2);
  if (/^-{3}[-+]*$/.test(second)) return 'it is a table that psql has formatted: export with psql -At';
  if (!/[,;\t]/.test(first)) return undefined;
  return 'it is CSV, which has no types: convert it to JSON, as with "mlr --icsv --ojsonl cat", and name the key with --key';
}
