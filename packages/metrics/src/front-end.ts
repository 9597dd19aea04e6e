import {
  Clock,
  Config,
  Database,
  HttpListener,
  inject,
  Links,
  Logger,
  Nodelist,
  Observations,
  reportProblem,
  Timers,
  Votes,
  type FrontEnd,
  type HttpServer,
  type Timer,
} from '@coterie/sdk';
import { isLoopback, parseAddress } from './address.js';
import { Monitor, type MonitorPorts } from './monitor.js';

/** The section `metrics`, as its schema has checked it. */
interface Section {
  readonly listen: string;
  readonly compatible_names: 'yes' | 'no';
}

/** Milliseconds until the next attempt to listen. */
const RETRY = 10_000;

/** Lets monitoring ask this node, as long as corosync.conf has the section `metrics`. */
export class MetricsFrontEnd implements FrontEnd {
  private readonly ports: MonitorPorts;
  private readonly retry: Timer;
  private monitor: Monitor | undefined;
  private server: HttpServer | undefined;
  /** The last change, which the next one waits for. */
  private changed: Promise<void> = Promise.resolve();
  private stopped = false;
  /** The last reason why it did not work, which is logged once. */
  private fault: string | undefined;

  constructor(
    @inject(Config) private readonly config: Config,
    @inject(HttpListener) private readonly listener: HttpListener,
    @inject(Observations) observations: Observations,
    @inject(Database) database: Database,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Links) links: Links,
    @inject(Clock) clock: Clock,
    @inject(Timers) timers: Timers,
    @inject(Logger) private readonly log: Logger,
    @inject(Votes, { optional: true }) votes: Votes | undefined,
  ) {
    this.ports = { observations, database, nodelist, links, clock, timers, votes };
    this.retry = timers.timer(() => void this.change());
    config.onReload(() => void this.change());
  }

  /** Does not wait: the name of the address may have to be resolved, and the ring does not need it. */
  start(): Promise<void> {
    void this.change();
    return Promise.resolve();
  }

  stop(): Promise<void> {
    this.stopped = true;
    return this.change();
  }

  /** Ends what runs, and begins again with the present section. */
  private change(): Promise<void> {
    this.changed = this.changed.then(async () => {
      await this.close();
      if (this.config.present && !this.stopped) await this.open(this.config.section as unknown as Section);
      else this.setFault(undefined);
    });
    return this.changed;
  }

  /** A node works without its metrics, so it starts without them if it has to. */
  private async open({ listen, compatible_names: compatibleNames }: Section): Promise<void> {
    const address = parseAddress(listen);
    try {
      const monitor = new Monitor(this.ports, compatibleNames === 'yes');
      this.monitor = monitor;
      this.server = await this.listener.listen(address, (request) =>
        monitor.answer(request).catch((error: unknown) => {
          this.log.error(`cannot answer ${request.path}: ${String(error)}`);
          throw error;
        }),
      );
    } catch (error) {
      await this.close();
      this.retry.start(RETRY);
      const fault = `cannot serve metrics at ${listen}: ${(error as Error).message}`;
      if (fault !== this.fault) this.log.warn(`COTERIE_W_METRICS_ADDRESS: ${fault}`);
      return this.setFault(fault);
    }
    this.setFault(undefined);
    this.log.info(`metrics are at http://${listen}/metrics`);
    if (!isLoopback(address))
      this.log.warn(`COTERIE_W_METRICS_EXPOSED: other machines can read the metrics at ${listen}`);
  }

  private setFault(fault: string | undefined): void {
    this.fault = fault;
    const hint =
      'Free the address, or change "listen" in the metrics section. The node retries automatically.';
    reportProblem(
      this.ports.database,
      'metrics',
      'listener',
      fault ? { what: `The node ${fault}.`, hint } : undefined,
    );
  }

  private async close(): Promise<void> {
    this.retry.stop();
    this.monitor?.stop();
    this.monitor = undefined;
    const { server } = this;
    this.server = undefined;
    await server?.close();
  }
}
