import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_CLIENT_TIMEOUT: {
    meaning:
      'The daemon listens on its socket, but does not respond to a command: it hangs, or its process is stopped.',
    remedy:
      'Run "coterie status" on another node. Check the state of the process with ps: continue it if it is stopped, or else restart it.',
  },
  COTERIE_E_IPC_DESCRIPTORS: {
    meaning:
      'The daemon has no free file descriptors, so programs cannot connect and files cannot be opened.',
    remedy:
      'Raise its limit with "prlimit --pid PID --nofile=NUMBER", and for later starts with LimitNOFILE in its unit. /proc/PID/fd shows what it has open.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
