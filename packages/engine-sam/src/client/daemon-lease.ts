import { empty } from '@coterie/sdk';
import { isBusy, type Connection } from '@coterie/sdk/client';
import { LeaseGrant, SamRequest } from '../client-wire.js';
import { RENEWALS_PER_LEASE } from '../lease.js';
import { ownTime } from './time.js';

const RETRY_MS = 100;

/** How long the daemon's verdict on quorum is valid. A frozen daemon reports no loss, but it grants no lease either. */
export class DaemonLease {
  until = 0;

  constructor(private readonly renewed: () => void) {}

  /** Asks for a lease, and goes on doing so until the connection ends. */
  async renew(connection: Connection): Promise<void> {
    const askedAt = ownTime.now();
    const duration = await connection.call(SamRequest.lease, empty, undefined, LeaseGrant).then(
      (grant) => grant.duration,
      (error: unknown) => (isBusy(error) ? 0 : undefined),
    );
    if (duration === undefined) return;
    if (duration > 0) {
      this.until = askedAt + duration;
      this.renewed();
    }
    setTimeout(() => void this.renew(connection), duration / RENEWALS_PER_LEASE || RETRY_MS).unref();
  }
}
