import { CsError, type ResponseLimit } from '@coterie/sdk';
import { LockRequest, MOST_CLAIMS, MOST_OF_A_PROGRAM } from './wire.js';

export const RESPONSE_LIMITS: readonly ResponseLimit[] = [
  {
    name: 'claims',
    error: CsError.NO_RESOURCES,
    response: LockRequest.claim,
    what: `A lock was refused: a program may hold or wait for ${MOST_OF_A_PROGRAM}, and the cluster for ${MOST_CLAIMS}.`,
    hint: 'Release locks sooner, or use fewer locks that each protect more data.',
  },
  {
    name: 'watches',
    error: CsError.NO_RESOURCES,
    response: LockRequest.watch,
    what: `A watch of a lock was refused: a program may have ${MOST_OF_A_PROGRAM}.`,
    hint: 'End the watches that the program no longer needs.',
  },
  {
    name: 'name_size',
    error: CsError.NAME_TOO_LONG,
    what: 'A lock with a name of over 255 bytes was refused.',
    hint: 'Shorten the name.',
  },
];
