import { setTimeout as sleep } from 'node:timers/promises';
import { Postgres } from '@acme/postgres';
import { type HeldLock, Locks, Logger, Owner, provide, token } from '@coterie/sdk';

const INTERVAL_MS = 1000;
/**
 * A leader that has been cut off may not know it yet. This statement therefore compares fencing tokens, and changes
 * nothing once a newer leader has written the report.
 */
const REPORT = 'update report set orders = (select count(*) from orders), fence = $1 where fence <= $1';

/** Updates the report every second. A lock ensures that only one node, the leader, does so at a time. */
export const reporter = provide(token('@acme/orders/Reporter'), {
  scope: 'plugin',
  inject: { postgres: Postgres, locks: Locks, log: Logger, owner: Owner },
  useFactory: (injected) => injected,
  async ready({ postgres, locks, log, owner: { signal } }) {
    const lead = async (lock: HeldLock): Promise<never> => {
      log.info(`leads with the fencing token ${lock.fence}`);
      for (;;) {
        await postgres.pool.query(REPORT, [lock.fence]);
        await sleep(INTERVAL_MS, undefined, { signal: lock.signal });
      }
    };
    for (;;) {
      await locks
        .request('orders/report', lead, { signal })
        .catch((error: Error) => log.info(`does not lead: ${error.message}`));
      await sleep(INTERVAL_MS, undefined, { signal });
    }
  },
});
