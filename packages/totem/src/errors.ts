import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_RING_STATE: {
    meaning:
      'An internal invariant was violated, so the daemon stopped. The cause is a bug in Coterie or faulty memory in the machine.',
    remedy: 'Restart the daemon, and report the log line as a bug.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
