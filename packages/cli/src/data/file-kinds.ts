/* Names the files that people take for JSON, and says what to do with each. */

const SIGNATURES: readonly (readonly [latin1: string, advice: string])[] = [
  ['\x1f\x8b', 'it is compressed: pipe it through gunzip'],
  ['\x28\xb5\x2f\xfd', 'it is compressed: pipe it through unzstd'],
  ['\xfd7zX', 'it is compressed: pipe it through unxz'],
  ['BZh', 'it is compressed: pipe it through bunzip2'],
  [
    'PK\x03\x04',
    'it is a zip archive or a spreadsheet: unzip it and import the JSON file of the table, or export the sheet as JSON',
  ],
  [
    'PGDM',
    'it is a dump of PostgreSQL: export the table with psql -At -c "select row_to_json(t) from TABLE t"',
  ],
  ['SQLi', 'it is a database of SQLite: export the table with sqlite3 -json'],
];

export const COPY_ADVICE =
  "Its backslashes are doubled, as by psql's \\copy, which also changes other rows: export with psql -At -c instead";

/** @param head the first four bytes */
export function adviceForBinary(head: Buffer): string | undefined {
  const text = head.toString('latin1', 0, 4);
  return SIGNATURES.find(([signature]) => text.startsWith(signature))?.[1];
}

/** @param text the beginning of a file that is no JSON */
export function adviceForText(text: string): string | undefined {
  const [first = '', second = ''] = text.split(/\r?\n|\r/, 2);
  if (/^-{3}[-+]*$/.test(second)) return 'it is a table that psql has formatted: export with psql -At';
  if (!/[,;\t]/.test(first)) return undefined;
  return 'it is CSV, which has no types: convert it to JSON, as with "mlr --icsv --ojsonl cat", and name the key with --key';
}
