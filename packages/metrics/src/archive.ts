import { gauge, type Metric, type Numbers } from './metric.js';

const KEYS = 'runtime.archive.';
const SINCE = `${KEYS}since.`;

/** Reads a number that is absent while the node archives nothing. */
const published =
  (name: string): Numbers['read'] =>
  ({ database }, give) => {
    const found = database.get(KEYS + name);
    if (found !== undefined) give(Number(found.value));
  };

/** The metrics of the archive, whose state `@coterie/store-leveldb` publishes in the database. */
export const archive: readonly Metric[] = [
  gauge(
    'coterie_archive_since_seconds',
    ['engine'],
    "Time to which this node's archive of the engine reaches back, in seconds since the Unix epoch",
    ({ database }, give) => {
      for (const key of database.keys(SINCE))
        give(Number(database.get(key)!.value) / 1000, key.slice(SINCE.length));
    },
  ),
  gauge(
    'coterie_archive_lag_seconds',
    [],
    'Time for which writes have waited to be archived, or for which backups to the archive have failed',
    published('lag_seconds'),
  ),
  gauge('coterie_archive_bytes', [], "Size of this node's files in the archive", published('bytes')),
  gauge(
    'coterie_archive_limited',
    [],
    '1 if the archive has deleted files for lack of space within `store.keep_hours`',
    published('limited'),
  ),
];
