import { CoterieError } from '@coterie/sdk';

export function refused(message: string): CoterieError {
  return new CoterieError('COTERIE_E_MEMBER_OPTIONS', message);
}
