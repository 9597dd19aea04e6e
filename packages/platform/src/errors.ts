import { declareErrors } from '@coterie/contract';

export const errors = declareErrors({
  COTERIE_E_ENGINE_LOOP: {
    meaning:
      'The watchdog stopped a handler or callback of an engine because it exceeded its CPU time limit. The engine is suspended or restarted, and the other engines continue.',
    remedy:
      "Fix the loop at the line that the log names, and restart the daemon. If the handler really needs that much time, split up its work or raise the engine's `handlerTimeout`.",
  },
  COTERIE_W_REALTIME: {
    meaning:
      'The operating system refused to give the daemon real-time priority (SCHED_RR), or to move it to the root cgroup. On a busy host, a daemon without real-time priority delays the token, and may be evicted and fenced.',
    remedy:
      "Give the daemon CAP_SYS_NICE, or set LimitRTPRIO=2 in its systemd unit. Do not enable RestrictRealtime in the unit. If the daemon's cgroup has no real-time budget, enable system.move_to_root_cgroup, and set ProtectControlGroups=no in the unit. To run without real-time priority, set system.sched_rr to no.",
  },
});

type Codes = typeof errors;
declare module '@coterie/contract' {
  interface DeclaredErrors extends Codes {}
}
