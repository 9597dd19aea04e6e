import type { Client } from '@coterie/sdk';
import { STALENESS_EVENT, Staleness } from './wire.js';

/** The programs of this node that want to know whether its tables are stale. */
export class Followers {
  /** With what each was told last. */
  private readonly all = new Map<Client, boolean>();

  add(client: Client, stale: boolean): void {
    this.all.set(client, stale);
    client.dispatch(STALENESS_EVENT, Staleness, { stale: stale ? 1 : 0 });
  }

  delete(client: Client): void {
    this.all.delete(client);
  }

  tell(stale: boolean): void {
    for (const [client, told] of this.all) if (told !== stale) this.add(client, stale);
  }
}
