import { describeBug } from '@coterie/observe';
import type { Counter, Timer } from '@coterie/contract';
import type { Audit } from '@coterie/contract/host';
import { summary } from './guard.js';
import type { Instance } from './instance.js';

/** The SDK's `Audit` for one instance of an engine. */
export class EngineAudit implements Audit {
  private differs = false;
  private outvoted = false;
  private readonly divergences: Counter;

  constructor(private readonly instance: Instance) {
    const { counters, database, identity } = instance;
    this.divergences = counters.at(`stats.${identity.name}.divergences`);
    describeBug(database, identity, 'diverged', undefined);
  }

  timer(expire: () => void): Timer {
    return this.instance.timers.timer(expire);
  }

  diverged(how: string | undefined, outvoted?: boolean): void {
    const { database, identity, guard, stateKeys, participation } = this.instance;
    const { log } = guard;
    describeBug(database, identity, 'diverged', how);
    if (how === undefined) log.info('the replicated state is the same on all members again');
    else if (!this.differs) {
      this.divergences.value++;
      log.error(`the replicated state has diverged: nodes ${how}`, { code: 'COTERIE_E_STATE_DIVERGED' });
    }
    this.differs = how !== undefined;
    // The digests of a round come one by one, and readiness must not flap meanwhile.
    this.outvoted = this.differs && (this.outvoted || outvoted === true);
    const problem = { kind: 'diverged', text: `has diverged: nodes ${how}`, serves: !this.outvoted } as const;
    stateKeys.report(participation, this, this.differs ? problem : undefined);
  }

  skipped(why: string): void {
    this.instance.guard.log.info(`the replicated state is not compared with other members: ${why}`);
  }

  threw(where: string, error: unknown): void {
    this.instance.guard.show(summary(where, error));
  }
}
