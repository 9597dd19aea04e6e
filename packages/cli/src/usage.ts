import { CoterieError } from '@coterie/sdk';

/** The error for a command line that cannot work. */
export function usage(message: string): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', message);
}
