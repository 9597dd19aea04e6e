import { Worker } from 'node:worker_threads';
import {
  Config,
  Database,
  LocalSocket,
  Logger,
  Refusals,
  Timers,
  inject,
  reportProblem,
  value,
  type ConfigurationFault,
  type FrontEnd,
  type Timer,
} from '@coterie/sdk';
import { GuardedAuthenticator } from '@coterie/sdk/host';
import { checkFiles } from './file-check.js';
import { PluginAnswers } from './plugin-answers.js';
import type { Section, ServerData, ServerNote, StopOrder } from './settings.js';

const RETRY_MS = 10_000;
/** How long a reload waits for the calls in flight. */
const RELOAD_TIMEOUT_MS = 2000;
/** How long a stop waits for requests that are still arriving. The executive abandons a front-end after two seconds. */
const STOP_TIMEOUT_MS = 1000;
/**
 * `/readyz` reads this key. `Owner.setUnready` would also hold up the commands that repair a cluster, such as
 * `coterie cluster remove`, which do not need HTTP.
 */
const LISTENING = 'runtime.http.listening';

/**
 * Runs the HTTP server in a thread of its own, as a client of the daemon: so no load on it keeps the ring's thread from
 * the token.
 */
export class HttpFrontEnd implements FrontEnd {
  private readonly retry: Timer;
  private thread: Worker | undefined;
  /** The last change, which the next one waits for. */
  private changed: Promise<void> = Promise.resolve();
  private stopped = false;
  /** The last reason why it did not work, which is logged once. */
  private fault: string | undefined;

  constructor(
    @inject(Config) private readonly config: Config<Section>,
    @inject(Database) private readonly database: Database,
    @inject(Timers) timers: Timers,
    @inject(Logger) private readonly log: Logger,
    @inject(LocalSocket, { optional: true }) private readonly socket: LocalSocket | undefined,
    @inject(Refusals) private readonly refusals: Refusals,
    @inject(GuardedAuthenticator, { optional: true }) private readonly authenticator?: GuardedAuthenticator,
  ) {
    this.retry = timers.timer(() => void this.change());
    config.onReload(() => void this.change());
  }

  check(): readonly ConfigurationFault[] {
    return checkFiles(this.config.section);
  }

  start(): Promise<void> {
    return this.change();
  }

  stop(): Promise<void> {
    this.stopped = true;
    return this.change();
  }

  private change(): Promise<void> {
    return (this.changed = this.changed.then(async () => {
      if (this.config.present) this.database.set(LISTENING, value.u8(0));
      else this.database.delete(LISTENING);
      await this.close();
      if (this.config.present && !this.stopped) this.open(this.config.section);
      else this.setFault(undefined);
    }));
  }

  private open(section: Section): void {
    const names = section.engines?.match(/[^\s,]+/g) ?? [];
    if (names.length === 0) return this.failed('the setting "engines" names no engine');
    if (this.socket === undefined) return this.failed('this node has no socket for clients');
    const engines = names.map((name) => {
      const service = this.database.get(`runtime.services.${name}.service_id`)?.value;
      return service === undefined ? { name } : { name, service: Number(service) };
    });
    // The others are served meanwhile.
    const missing = engines.filter(({ service }) => service === undefined).map(({ name }) => name);
    if (missing.length > 0)
      this.log.warn(`COTERIE_W_HTTP_START: the daemon runs no engine ${missing.join(', ')}`);
    const served = names.filter((name) => !missing.includes(name)).join(', ') || 'no engine';
    const { authenticator } = this;
    const hasPlugin = authenticator !== undefined;
    const workerData: ServerData = { section, engines, path: this.socket.path, hasPlugin };
    const thread = (this.thread = new Worker(new URL('server.js', import.meta.url), {
      workerData,
      resourceLimits: { maxYoungGenerationSizeMb: 24 },
    }));
    const answers = authenticator && new PluginAnswers(authenticator, (answer) => thread.postMessage(answer));
    thread.on('error', ({ message }: Error) => this.thread === thread && this.failed(message));
    thread.on('message', (note: ServerNote) => {
      if (note.kind === 'listening' && this.thread === thread) this.listening(section, served);
      else if (note.kind === 'question') answers!.ask(note);
      else if (note.kind === 'warning') this.log.warn(note.text);
      else if (note.kind === 'refused') this.refusals.report(note.limit, note.count);
      else if ('problem' in note && this.thread === thread)
        reportProblem(this.database, 'http', note.about, note.problem);
    });
  }

  private listening({ listen, tls_cert_file: certificate }: Section, engines: string): void {
    this.setFault(undefined);
    this.database.set(LISTENING, value.u8(1));
    this.log.info(`serves ${engines} at ${certificate === undefined ? 'http' : 'https'}://${listen}/`);
    if (this.authenticator !== undefined)
      this.log.info(`the plugin ${this.authenticator.plugin} authenticates end users`);
    if (certificate === undefined && !/^(127\.|\[::1\]|localhost:)/.test(listen))
      this.log.warn(`COTERIE_W_HTTP_CLEARTEXT: ${listen} has no TLS certificate`);
  }

  private failed(reason: string): void {
    if (reason !== this.fault) this.log.warn(`COTERIE_W_HTTP_START: cannot serve HTTP: ${reason}`);
    this.setFault(reason);
    this.database.set(LISTENING, value.u8(0));
    this.retry.start(RETRY_MS);
  }

  private setFault(reason: string | undefined): void {
    this.fault = reason;
    const hint = 'Fix the cause, or correct the http section. The node retries automatically.';
    const problem = reason ? { what: `The node cannot serve HTTP: ${reason}.`, hint } : undefined;
    reportProblem(this.database, 'http', 'listener', problem);
  }

  private async close(): Promise<void> {
    const { thread } = this;
    this.retry.stop();
    this.thread = undefined;
    for (const about of ['keys', 'certificate', 'credentials'])
      reportProblem(this.database, 'http', about, undefined);
    if (thread === undefined || thread.threadId === -1) return;
    // The executive disconnects its clients before it stops the front-ends.
    const order: StopOrder = { hasNodeLeft: this.stopped };
    const late = setTimeout(
      () => void thread.terminate(),
      this.stopped ? STOP_TIMEOUT_MS : RELOAD_TIMEOUT_MS,
    );
    await new Promise((resolve) => thread.once('exit', resolve).postMessage(order));
    clearTimeout(late);
  }
}
