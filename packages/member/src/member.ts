import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { httpHandler, type HttpHandler, type HttpOptions } from '@coterie/http';
import type { CoterieError, Limit, NodeId, Problem } from '@coterie/sdk';
import type { DaemonOptions, StreamSocket } from '@coterie/sdk/client';
import { use, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { checkArgument, invalidArgument, wrongArgument } from '@coterie/sdk/portable';
import { ended } from './ended.js';
import { HEALTH_URL, readinessOf, type Readiness } from './health.js';
import { askMonitor } from './monitor-client.js';
import { PortStream } from './port-stream.js';
import { refused } from './refused.js';
import { force, valuesOf } from './state-client.js';

/** Milliseconds. Kubernetes and Prometheus wait as long by default. */
const PROBE_TIMEOUT_MS = 1000;
const SCRAPE_TIMEOUT_MS = 10_000;

/** The interface through which a member controls its node, which runs in the same thread or in another thread. */
export interface NodeHandle {
  readonly nodeId: NodeId;
  /** True if this process runs the node, and does not share the node of another process. */
  readonly runsNode?: boolean;
  connect(port: MessagePort, leases: boolean | undefined): void;
  leave(reason: string): void;
  /** Shows a problem of the program's HTTP server in the node's status. Pass undefined to clear the problem. */
  report(problem: Problem | undefined): void;
  /** Reports that the program's HTTP server has refused requests because it reached a limit. */
  refused(limit: Limit, count: number | undefined): void;
  /** Resolves when the node has left the ring. The value is the reason, or undefined if the node was asked to leave. */
  readonly left: Promise<CoterieError | undefined>;
}

/**
 * This program's membership in a cluster. You can pass a member to the client of any engine instead of a daemon's
 * address, for example `CpgClient.connect(member)`.
 */
export class Member implements AsyncDisposable {
  /**
   * Opens a stream to the node. The engines' clients call this function.
   * @throws CoterieError COTERIE_E_MEMBER_ENDED if the member has ended
   */
  readonly open: (options?: Pick<DaemonOptions, 'leases'>) => StreamSocket = Object.assign(
    (options?: Pick<DaemonOptions, 'leases'>) => this.connect(options?.leases),
    // With this reference, a client can tell the fields of a member from unknown options.
    { member: this },
  );

  /**
   * Resolves when this program is no longer a member. The value is the error that ended the membership, or undefined if
   * {@link close} was called.
   */
  readonly closed: Promise<CoterieError | undefined>;

  private end: CoterieError | undefined;
  private readonly ending = new AbortController();
  private readonly clients = new Map<EngineDescription, EngineClient>();
  private readonly handlers: HttpHandler[] = [];
  private readonly workToEnd = new Set<() => Promise<void> | undefined>();
  private workEnded: Promise<unknown> | undefined;
  private becomingReady: Promise<void> | undefined;

  /**
   * Do not call this constructor directly. Use `join` instead.
   * @param lacks returns true if the member certainly does not run the engine with the given name
   * @param checkCode called with each definition when the program first uses it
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
   * Resolves when this replica has quorum and holds all replicated state for the first time. Use {@link health} to
   * check its status after that.
   * @throws CoterieError COTERIE_E_MEMBER_ENDED if the member ends first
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
   * Returns the typed client for one of the `engines` that were passed to `join`. Repeated calls return the same client
   * until that client is closed, so the engine sees them as one caller. The client ends when the member ends.
   *
   * @example await member.use(limiter).take('client-7', 100, 60_000);
   * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the member does not run the engine
   */
  use<D extends EngineDescription>(engine: D): EngineClient<D>;
  use<D extends EngineDescription>(engine: D, options?: unknown): EngineClient<D> {
    // `map` passes an index as the second argument.
    if (typeof options === 'object')
      throw invalidArgument('member.use takes no options: write member.use(engine).withOptions(options)');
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
   * Returns a request handler that serves the given engines from the program's own HTTP server. See
   * docs/building/http.md.
   *
   * @example app.use('/api', member.http({ engines: [shop], tokens: { full: process.env.API_TOKEN } }));
   * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the member does not run one of the engines
   * @throws TypeError if the tokens are invalid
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
   * Forces the cluster to continue after some members have been lost permanently. The cluster resumes with the most
   * recent state that the remaining members hold, so the last writes of the lost members are discarded.
   *
   * If this replica's state conflicts with the state of the other members, the replica sets its own state aside
   * instead. {@link health} reports which of the two cases applies.
   */
  force(): Promise<void> {
    return force({ open: this.open });
  }

  /**
   * Calls `listener` when this replica's state has been replaced by the state of another cluster, even if that happened
   * before this call. Returns a function that removes the listener. The listener does not keep the program running.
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
   * Returns whether this replica is ready, and which members are short of CPU time. The check is the same as a daemon's
   * `/readyz?quorate`. The promise resolves within a second and never rejects.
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

  /** @internal Makes {@link close} wait for `endWork` first. Returns a function that removes it. */
  beforeClose(endWork: () => Promise<void> | undefined): () => void {
    this.workToEnd.add(endWork);
    return () => this.workToEnd.delete(endWork);
  }

  /**
   * Leaves the ring gracefully, disconnects the clients, and releases all of the member's resources. First it aborts the
   * signals of the program's locks, and waits up to 5 s until the program has released these locks. The running jobs end
   * during the same time.
   */
  async close(): Promise<void> {
    const work = [...this.workToEnd].flatMap((endWork) => endWork() ?? []);
    this.workToEnd.clear();
    if (work.length > 0) this.workEnded = Promise.all(work);
    // A node that stops waits for the locks itself, and ends its jobs meanwhile.
    if (this.workEnded !== undefined && this.node.runsNode !== true) await this.workEnded;
    this.node.leave('the program has closed its member');
    await Promise.all([this.closed, this.workEnded]);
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
