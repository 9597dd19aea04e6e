import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_E_CLIENT_TIMEOUT: {
    meaning:
      'The daemon listens on its socket but does not respond to a command. Either the daemon hangs, or its process has been stopped by a signal.',
    remedy:
      'Run "coterie status" on another node. Check the state of the daemon\'s process with ps. If the process is stopped, resume it. Otherwise restart the daemon.',
  },
  COTERIE_E_IPC_DESCRIPTORS: {
    meaning:
      'The daemon has no free file descriptors, so programs cannot connect and files cannot be opened.',
    remedy:
      'Raise the limit of the running daemon with "prlimit --pid PID --nofile=NUMBER". To keep the limit after a restart, set LimitNOFILE in the systemd unit. /proc/PID/fd lists the descriptors that are open.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
