import { CoterieError } from '@coterie/sdk';
import './errors.js';

/** Returns the error that says why no backup was written. */
export function backupFailure(why: string, options?: ErrorOptions): CoterieError {
  return new CoterieError('COTERIE_E_BACKUP', `no backup: ${why}`, options);
}
