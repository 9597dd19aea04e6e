import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_LOCK_LOST: {
    meaning:
      'A program lost a lock before it released the lock. The message gives the reason. Another program may now hold the lock.',
    remedy:
      'Stop the work that needs the lock, and request the lock again. Make the protected resource check the fencing token, so that it rejects stale writes.',
  },
  COTERIE_E_LOCK_ORPHAN: {
    meaning:
      'An earlier program acquired this lock with the option that keeps the lock if its holder dies. That program then died without releasing the lock. The resource that the lock protects may be damaged.',
    remedy: 'Check the protected resource, and then call "purge" with the name of the lock.',
  },
  COTERIE_E_LOCK_TAKEN: {
    meaning: '"coterie lock" did not run the program, because another program holds the lock.',
    remedy: 'Try again later, or allow more time with --wait.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
