import type { Configuration } from '@coterie/config';
import { value, type Database, type Logger } from '@coterie/contract';
import { IdleVisits, moveToRootCgroup, takePriority, takeRealtime, type TraceFile } from '@coterie/platform';
import type { RingObserver } from '../executive-ports.js';
import { failureOf } from '../plugins/thrown.js';

/** Applies the section `system` to this process. On a busy machine, the token would wait for other programs. */
export class Scheduling {
  private readonly visits = new IdleVisits();

  constructor(
    private readonly configuration: Configuration,
    private readonly log: Logger,
  ) {}

  setNiceValue(): void {
    const refusal = failureOf(() => takePriority(this.configuration.system.nice ?? 0));
    if (refusal !== undefined) this.log.debug(`this daemon cannot raise its priority: ${refusal}`);
  }

  /** Returns the ring's observer, which informs the guard of SCHED_RR and writes the trace. */
  observer(trace: TraceFile | undefined): RingObserver {
    const { visits } = this;
    if (trace === undefined) return visits;
    return {
      received: visits.received.bind(visits),
      delivered(...packet) {
        visits.delivered();
        trace.delivered(...packet);
      },
      originated: trace.originated.bind(trace),
      stable: trace.stable.bind(trace),
      state: trace.state.bind(trace),
      configuration: trace.configuration.bind(trace),
      synchronised: trace.synchronised.bind(trace),
    };
  }

  /** @param database gets the reason of a refusal, for `coterie doctor` */
  setPolicy(database: Database): void {
    const { sched_rr: realtime, move_to_root_cgroup: move } = this.configuration.section('system');
    if (move === 'yes') this.leaveCgroup();
    if (realtime === 'no') return;
    const take = (): void => takeRealtime(this.visits);
    let refusal = failureOf(take);
    if (refusal !== undefined && move === 'auto') {
      this.leaveCgroup();
      refusal = failureOf(take);
    }
    if (refusal === undefined) return;
    database.set('runtime.daemon.realtime_refused', value.string(refusal));
    this.warn(`this daemon has no real-time priority, and may be evicted when its host is busy: ${refusal}`);
  }

  private leaveCgroup(): void {
    const refusal = failureOf(moveToRootCgroup);
    if (refusal === undefined) this.log.info('this daemon has moved to the root cgroup');
    else this.warn(`this daemon cannot move to the root cgroup: ${refusal}`);
  }

  private warn(message: string): void {
    this.log.warn(message, { code: 'COTERIE_W_REALTIME' });
  }
}
