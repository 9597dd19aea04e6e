import { empty, type Infer } from '@coterie/sdk';
import { Connections, type Connection } from '@coterie/sdk/client';
import { Quorum, Register, Report, SAM, SamEvent, SamRequest } from '../client-wire.js';
import type { DaemonLease } from './daemon-lease.js';
import type { SamClientOptions } from './sam-client.js';

/** The delay before a lost connection to the daemon is retried. */
const RETRY_MS = 1000;
/** How long the daemon may take to accept the last report. */
const LAST_REPORT_TIMEOUT_MS = 1000;

export interface Orders {
  /** Called when quorum is gained or lost. Without a daemon there is no quorum. */
  quorumChanged(): void;
  /** Called when a client has asked to stop the program. */
  stop(): void;
}

/** Reports to the daemon on a program that this process supervises, and receives quorum and commands from it. */
export class Registration {
  quorate = false;
  private readonly connections: Connections;
  private connection: Connection | undefined;
  private closed = false;
  private retry: NodeJS.Timeout | undefined;
  private last: Infer<typeof Report> | undefined;

  constructor(
    daemon: SamClientOptions,
    private readonly about: Infer<typeof Register>,
    private readonly orders: Orders,
    private readonly lease: DaemonLease | undefined,
  ) {
    this.connections = new Connections(daemon);
  }

  /** Sends a report. If no daemon is connected, the next one gets it. */
  report(report: Infer<typeof Report>): void {
    this.last = report;
    // If the connection breaks, `closed` notices it, and the next daemon gets the whole state.
    this.connection?.call(SamRequest.report, Report, report, empty).catch(() => undefined);
  }

  /** Sends a last report and disconnects. */
  async close(report: Infer<typeof Report> | undefined): Promise<void> {
    this.closed = true;
    clearTimeout(this.retry);
    this.last = report;
    const { connection } = this;
    // A connection that is just being made sends the last report too, unless the daemon refuses it.
    if (connection === undefined)
      setTimeout(() => void this.connections.close(), LAST_REPORT_TIMEOUT_MS).unref();
    else {
      if (report !== undefined) await this.sendLastReport(connection, report);
      await connection.close();
    }
  }

  /**
   * Sends the last report. A daemon that is stuck reads it later, and the end of the program does not wait for that.
   */
  private async sendLastReport(connection: Connection, report: Infer<typeof Report>): Promise<void> {
    const signal = AbortSignal.timeout(LAST_REPORT_TIMEOUT_MS);
    const said = connection
      .call(SamRequest.report, Report, report, empty, { signal })
      .catch(() => (signal.aborted ? connection.send(SamRequest.report, Report, report) : undefined));
    await said.catch(() => undefined);
  }

  /** @throws CoterieError COTERIE_E_CLIENT_* if there is no daemon or if it refuses the registration */
  async connect(): Promise<void> {
    const connection = await this.connections.connect(SAM);
    connection.on(SamEvent.quorum, Quorum, ({ quorate }) => this.judge(quorate !== 0));
    connection.on(SamEvent.stop, empty, () => this.orders.stop());
    await this.lease?.renew(connection);
    const { quorate } = await connection
      .call(SamRequest.register, Register, this.about, Quorum)
      .catch(async (error: unknown) => {
        await connection.close();
        throw error;
      });
    this.connection = connection;
    if (this.last !== undefined) this.report(this.last);
    // The program has ended in the meantime, and its last report was sent.
    if (this.closed) return connection.close();
    void connection.closed.then(() => this.lost());
    this.judge(quorate !== 0);
  }

  private judge(quorate: boolean): void {
    if (quorate === this.quorate) return;
    this.quorate = quorate;
    this.orders.quorumChanged();
  }

  private lost(): void {
    this.connection = undefined;
    if (this.closed) return;
    this.judge(false);
    this.tryAgain();
  }

  private tryAgain(): void {
    this.retry = setTimeout(() => {
      this.connect().catch(() => {
        if (!this.closed) this.tryAgain();
      });
    }, RETRY_MS);
  }
}
