import { CsError } from '@coterie/sdk';
import { ServiceError, bytesFrom } from '@coterie/sdk/client';
import { MAX_GROUP_NAME } from '../group-name.js';

/** Returns the name with one character for each byte, as the codecs need it. @throws ServiceError NAME_TOO_LONG */
export function encodeName(name: string | Uint8Array): string {
  const bytes = bytesFrom('name', name);
  if (bytes.length > MAX_GROUP_NAME) {
    const what = `the group name has ${bytes.length} bytes; at most ${MAX_GROUP_NAME} are allowed`;
    throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NAME_TOO_LONG, what);
  }
  return Buffer.from(bytes).toString('latin1');
}

/** Decodes the name as UTF-8, with U+FFFD for invalid bytes. */
export function decodeName(name: string): string {
  return Buffer.from(name, 'latin1').toString();
}
