import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_ENGINE_LOOP: {
    meaning:
      'The watchdog has stopped a handler or callback of an engine that exceeded its CPU time. The engine is suspended or restarted, and the other engines continue.',
    remedy:
      'Fix the loop at the line that the log names, and restart the daemon. If the job is legitimate, split it up, or raise `handlerTimeout` of the engine.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
