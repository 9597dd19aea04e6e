import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import { LONGEST_NAME } from '../wire.js';

/** @throws ServiceError NAME_TOO_LONG, and TypeError unless the name is a string */
export function checkName(name: string): void {
  const length = Buffer.byteLength(checkArgument('name', name, 'string'));
  if (length <= LONGEST_NAME) return;
  const what = `the name of the lock has ${length} bytes; at most ${LONGEST_NAME} are allowed`;
  throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NAME_TOO_LONG, what);
}
