import { CsError, type ResponseLimit } from '@coterie/sdk';
import { MAX_KEY, MAX_NAME, MAX_VALUE } from './wire.js';

export const RESPONSE_LIMITS: readonly ResponseLimit[] = [
  {
    name: 'space',
    error: CsError.NO_SPACE,
    what: 'A change of a shared table was refused: the table, the memory for all tables, or the disks are full.',
    hint: 'Delete entries, raise the table\'s limits, or raise "memory" in the checkpoints section.',
  },
  {
    name: 'value_size',
    error: CsError.TOO_BIG,
    what: `A shared table has refused a value that exceeds its own limit or ${MAX_VALUE} bytes.`,
    hint: 'Split the value.',
  },
  {
    name: 'name_size',
    error: CsError.NAME_TOO_LONG,
    what: `A name or key of a shared table was too long: they have at most ${MAX_NAME} and ${MAX_KEY} bytes.`,
    hint: 'Shorten the name or key. The table may set a lower limit for its keys.',
  },
  {
    name: 'lists',
    error: CsError.NO_RESOURCES,
    what: 'A program has too many open listings of shared tables.',
    hint: 'Make the program finish or close each listing.',
  },
];
