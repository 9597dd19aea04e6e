import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_ENGINE_LOOP: {
    meaning:
      'The watchdog has stopped a handler or callback of an engine that exceeded its CPU time. The engine is suspended or restarted, and the other engines continue.',
    remedy:
      'Fix the loop at the line that the log names, and restart the daemon. If the job is legitimate, split it up, or raise `handlerTimeout` of the engine.',
  },
  COTERIE_W_REALTIME: {
    meaning:
      'The system has refused SCHED_RR, or the move to the root cgroup. On a busy host, a daemon without real-time priority delays the token, and may be evicted and fenced.',
    remedy:
      'Give it CAP_SYS_NICE or LimitRTPRIO=2, without RestrictRealtime. If its cgroup has no real-time budget, set system.move_to_root_cgroup, and ProtectControlGroups=no in its unit. To do without, set system.sched_rr to no.',
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
