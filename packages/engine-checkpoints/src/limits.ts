import { CsError, type ResponseLimit } from '@coterie/sdk';
import { MAX_KEY, MAX_NAME, MAX_VALUE } from './wire.js';

export const RESPONSE_LIMITS: readonly ResponseLimit[] = [
  {
    name: 'space',
    error: CsError.NO_SPACE,
    what: 'A change of a shared table was refused: the table, the memory for all tables, or the disks are full.',
    hint: 'Delete entries, or raise the limits of the table or "memory" in the section checkpoints.',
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
    hint: 'Shorten it. The table may have a lower limit for keys.',
  },
  {
    name: 'lists',
    error: CsError.NO_RESOURCES,
    what: 'A program has too many open listings of shared tables.',
    hint: 'Make it finish or end each listing.',
  },
];
