import { constants } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import {
  ClientRouter,
  Clock,
  Complaints,
  Database,
  inject,
  Logger,
  Timers,
  type FrontEnd,
  type Timer,
} from '@coterie/sdk';
import { type Addon, loadAddon } from './addon.js';
import { QbServer } from './server.js';

/** The names to which corosync's client libraries and libconfdb connect, by service number. */
const names: ReadonlyMap<number, string> = new Map([
  [0, 'cmap'],
  [1, 'cfg'],
  [2, 'cpg'],
  [3, 'quorum'],
  [5, 'votequorum'],
  [70, 'confdb'],
]);

/** The time in milliseconds between two checks for memory that can be returned to the system. */
const HOUSEKEEPING = 10_000;

/** Lets programs that are linked with corosync's client libraries (libcpg, libcmap, ...) use this daemon. */
export class QbFrontEnd implements FrontEnd {
  private server: QbServer | undefined;
  private housekeeping: Timer | undefined;

  constructor(
    @inject(ClientRouter) private readonly router: ClientRouter,
    @inject(Database) private readonly database: Database,
    @inject(Logger) private readonly log: Logger,
    @inject(Clock) private readonly clock: Clock,
    @inject(Timers) private readonly timers: Timers,
  ) {}

  async start(): Promise<void> {
    let addon: Addon;
    try {
      addon = loadAddon();
    } catch (error) {
      this.log.warn(
        `COTERIE_W_NATIVE_PART: programs linked with corosync's libraries cannot connect: ${(error as Error).message}`,
      );
      return;
    }
    this.housekeeping = this.timers.timer(() => {
      addon.releaseMemory();
      this.housekeeping?.start(HOUSEKEEPING);
    });
    this.housekeeping.start(HOUSEKEEPING);
    let server: QbServer;
    try {
      server = new QbServer(addon, this.router, this.log, new Complaints(this.log, this.clock));
    } catch (error) {
      this.log.info(
        "COTERIE_W_QB_UNAVAILABLE: programs linked with corosync's libraries cannot connect: install libqb (libqb100)",
        { reason: error instanceof Error ? error.message : String(error) },
      );
      return;
    }
    const sockets = this.database.get('system.qb_ipc_type')?.value === 'socket';
    for (const [service, name] of names) {
      if (!this.router.serves(service)) continue;
      const error = server.serve(name, service, sockets);
      if (error === 0) continue;
      server.stop();
      return this.refused(name, error);
    }
    this.server = server;
  }

  async stop(): Promise<void> {
    this.housekeeping?.stop();
    // A connection may just be about to be accepted, so the server stops in the next turn of the event loop.
    await setImmediate();
    this.server?.stop();
    this.server = undefined;
  }

  private refused(name: string, error: number): void {
    const without = "programs linked with corosync's libraries cannot connect to this daemon";
    if (error === constants.errno.EADDRINUSE) {
      this.log.warn(
        `COTERIE_W_QB_NAME_TAKEN: another daemon on this host serves libqb's "${name}": ${without}`,
      );
    } else {
      this.log.warn(`COTERIE_W_QB_UNAVAILABLE: libqb cannot serve "${name}": ${without}`, { errno: error });
    }
  }
}
