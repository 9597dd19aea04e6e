import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { httpHandler, type HttpHandler, type HttpOptions } from '@coterie/http';
import type { CoterieError, Limit, NodeId, Problem } from '@coterie/sdk';
import type { DaemonOptions, StreamSocket } from '@coterie/sdk/client';
import { use, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { checkArgument, wrongArgument } from '@coterie/sdk/portable';
import { ended } from './ended.js';
import { HEALTH_URL, readinessOf, type Readiness } from './health.js';
import { askMonitor } from './monitor-client.js';
import { PortStream } from './port-stream.js';
import { refused } from './refused.js';
import { force, valuesOf } from './state-client.js';

/** Milliseconds. Kubernetes and Prometheus wait as long by default. */
const PROBE_TIMEOUT_MS = 1000;
const SCRAPE_TIMEOUT_MS = 10_000;

/** How a member reaches its node, in another thread or in this one. */
export interface NodeHandle {
  readonly nodeId: NodeId;
  connect(port: MessagePort, leases: boolean | undefined): void;
  leave(reason: string): void;
  /** Shows a problem of the program's HTTP server in the status, or with undefined removes it. */
  report(problem: Problem | undefined): void;
  /** Shows that this server has refused requests for a limit. */
  refused(limit: Limit, count: number | undefined): void;
  /** Resolves when the node has left: with the reason, unless it was asked to. */
  readonly left: Promise<CoterieError | undefined>;
}

/**
 * This program as a member of a cluster. The clients of all engines accept it instead of the options of a daemon:
 * `CpgClient.connect(member)`.
 */
export class Member implements AsyncDisposable {
  /**
   * Opens a stream to the node. The engines' clients call this.
   * @throws CoterieError COTERIE_E_MEMBER_ENDED
   */
  readonly open = (options?: Pick<DaemonOptions, 'leases'>): StreamSocket => this.connect(options?.leases);

  /** Resolves when this program is no longer a member: with the reason, or with undefined after {@link close}. */
  readonly closed: Promise<CoterieError | undefined>;

  private end: CoterieError | undefined;
  private readonly ending = new AbortController();
  private readonly clients = new Map<EngineDescription, EngineClient>();
  private readonly handlers: HttpHandler[] = [];
  private becomingReady: Promise<void> | undefined;

  /**
   * Use `join` instead.
   * @param lacks returns true for the name of an engine that the member certainly does not have
   * @param checkCode is called with each definition when the program first uses it
   */
  constructor(
    private readonly node: NodeHandle,
    private readonly lacks: (engine: string) => boolean = () => false,
    private readonly checkCode?: (engine: EngineDescription) => void,
  ) {
    this.closed = node.left.then((reason) => {
      this.end =
        reason?.code === 'COTERIE_E_MEMBER_ENDED' ? reason : ended(reason?.message ?? 'it was closed');
      this.ending.abort();
      for (const client of this.clients.values()) void client.close();
      for (const handler of this.handlers) void handler.close();
      return reason;
    });
  }

  get nodeId(): NodeId {
    return this.node.nodeId;
  }

  /**
   * Resolves when this replica first has quorum and all replicated state. Use {@link health} for its later status.
   * @throws CoterieError COTERIE_E_MEMBER_ENDED
   */
  get ready(): Promise<void> {
    this.becomingReady ??= (async () => {
      for await (const ready of valuesOf({ open: this.open }, 'runtime.state.ready', this.ending.signal))
        if (ready === 1) return;
      throw this.end!;
    })();
    return this.becomingReady;
  }

  /**
   * Returns the typed client of an engine that is among the `engines` of `join`. Each call returns the same client,
   * which counts as one caller, until it is closed. It ends with the member.
   *
   * @example await member.use(limiter).take('client-7', 100, 60_000);
   * @throws CoterieError COTERIE_E_MEMBER_OPTIONS
   */
  use<D extends EngineDescription>(engine: D): EngineClient<D> {
    if (!this.clients.has(engine)) {
      this.mustRun(engine);
      this.checkCode?.(engine);
      const inner: EngineClient = use<EngineDescription>(engine, { open: this.open });
      const close = (): Promise<void> => {
        if (this.clients.get(engine) === client) this.clients.delete(engine);
        return inner.close();
      };
      const client = { ...inner, close, [Symbol.asyncDispose]: close };
      this.clients.set(engine, client);
    }
    return this.clients.get(engine) as EngineClient<D>;
  }

  /**
   * Serves these engines over HTTP, from the program's own server: see docs/building/http.md.
   *
   * @example app.use('/api', member.http({ engines: [shop], tokens: { full: process.env.API_TOKEN } }));
   * @throws CoterieError COTERIE_E_MEMBER_OPTIONS, or TypeError for the tokens
   */
  http(options: HttpOptions): HttpHandler {
    const { engines } = checkArgument('options', options, 'object');
    if (!Array.isArray(engines)) throw wrongArgument('engines', 'an array', engines);
    for (const engine of options.engines) this.mustRun(engine);
    const handler = httpHandler(options, { open: this.open }, (problem) => this.node.report(problem), {
      report: (limit, count) => this.node.refused(limit, count),
    });
    this.handlers.push(handler);
    return handler;
  }

  /**
   * Forces the cluster to continue with the best state that the present members have, after others are lost for good.
   * Their last writes are lost too. If this replica's history conflicts with that of others, it sets its own state
   * aside instead. {@link health} says which applies.
   */
  force(): Promise<void> {
    return force({ open: this.open });
  }

  /**
   * Calls `listener` when this replica's state was replaced by that of another cluster, even if that
   * happened before this call. Returns a function that removes the listener. The listener does not keep the program
   * running.
   */
  onDiscarded(listener: (reason: string) => void): () => void {
    checkArgument('listener', listener, 'function');
    const removed = new AbortController();
    const signal = AbortSignal.any([removed.signal, this.ending.signal]);
    const open = (): StreamSocket => this.connect().unref();
    void (async () => {
      let last: unknown;
      for await (const event of valuesOf({ open }, 'runtime.state.discarded', signal)) {
        if (typeof event === 'string' && event !== last) listener(event.replace(/^\d+: /, ''));
        last = event;
      }
    })();
    return () => removed.abort();
  }

  /**
   * Returns the readiness that a daemon reports at `/readyz?quorate`, and which members lack CPU time. Never rejects,
   * and takes at most a second.
   */
  async health(): Promise<Readiness> {
    try {
      return readinessOf(await askMonitor(this.open, HEALTH_URL, PROBE_TIMEOUT_MS));
    } catch (error) {
      return { ready: false, reason: `not ready: ${(error as Error).message}` };
    }
  }

  /** The metrics of the node, in Prometheus's text format. */
  async metrics(): Promise<string> {
    return (await askMonitor(this.open, '/metrics', SCRAPE_TIMEOUT_MS)).body;
  }

  /** Leaves the ring gracefully, disconnects the clients, and releases all of the member's resources. */
  async close(): Promise<void> {
    this.node.leave('the program has closed its member');
    await this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private mustRun(engine: { readonly name: string }): void {
    const name = checkArgument('engine.name', checkArgument('engine', engine, 'object').name, 'string');
    if (this.lacks(name))
      throw refused(`this member does not run the engine ${name}: add it to "engines" of join`);
  }

  private connect(leases?: boolean): PortStream {
    if (this.end !== undefined) throw this.end;
    const { port1, port2 } = new MessageChannel();
    this.node.connect(port2, leases);
    return new PortStream(port1);
  }
}
