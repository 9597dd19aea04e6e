import type { Counter, Timer, Timers } from '@coterie/sdk';
import type { Audit } from '@coterie/sdk/internal';
import { summary, type Guard } from './guard.js';

/** The SDK's `Audit` for one instance of an engine. */
export class EngineAudit implements Audit {
  private differs = false;

  /** @param show writes `runtime.services.NAME.diverged` */
  constructor(
    private readonly guard: Guard,
    private readonly timers: Timers,
    private readonly divergences: Counter,
    private readonly show: (how: string | undefined) => void,
  ) {
    show(undefined);
  }

  timer(expire: () => void): Timer {
    return this.timers.timer(expire);
  }

  diverged(how: string | undefined): void {
    const { log } = this.guard;
    this.show(how);
    if (how === undefined) log.info('the replicated state is the same on all members again');
    else if (!this.differs) {
      this.divergences.value++;
      log.error(`the replicated state has diverged: nodes ${how}`, { code: 'COTERIE_E_STATE_DIVERGED' });
    }
    this.differs = how !== undefined;
  }

  skipped(why: string): void {
    this.guard.log.info(`the replicated state is not compared with other members: ${why}`);
  }

  threw(where: string, error: unknown): void {
    this.guard.show(summary(where, error));
  }
}
