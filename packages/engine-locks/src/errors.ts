import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_LOCK_LOST: {
    meaning:
      'A program has lost a lock before releasing it. The message has the reason. Another program may have the lock now.',
    remedy:
      'Stop the work that needs the lock, and ask for the lock again. Let the resource check the fencing token, so that it rejects stale writes.',
  },
  COTERIE_E_LOCK_ORPHAN: {
    meaning:
      'An earlier program died with this lock, and it had asked that the lock stay in this case. So what the lock protects may be damaged.',
    remedy: 'Check what the lock protects, then call "purge" with the name of the lock.',
  },
  COTERIE_E_LOCK_TAKEN: {
    meaning: '"coterie lock" did not run the program, because another program has the lock.',
    remedy: 'Try again later, or allow more time with --wait.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
