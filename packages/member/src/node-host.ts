import { once } from 'node:events';
import { rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { MessagePort } from 'node:worker_threads';
import { Complaints, CoterieError, type Limit, type NodeId, type Problem } from '@coterie/sdk';
import { loggerOf } from '@coterie/sdk/host';
import { SOCKET_NAME, connect } from '@coterie/sdk/client';
import { attempt } from '@coterie/sdk/internal';
import { onAbort } from '@coterie/sdk/portable';
import type { MemberConfiguration } from './configuration.js';
import type { Discovery } from './discovery/discovery.js';
import { ended } from './ended.js';
import type { Log } from './log.js';
import type { NodeHandle } from './member.js';
import type { Discover } from './options.js';
import { WaitWarning } from './wait-warning.js';
import { waitingOptions } from './waiting-node.js';
import { PortStream } from './port-stream.js';
import { Relays } from './relay.js';
import { awaitVacancy, chooseMember, type Choice } from './member-choice.js';
import { refuseOtherCluster, runsOtherCodeHere } from './origin.js';
import type { Secondary } from './primary-election.js';
import { SERVICE } from './wire.js';

/** Milliseconds between attempts to reach a node that is starting. */
const RETRY_DELAY_MS = 20;
const OTHER_CODE_WARNING =
  'COTERIE_W_MEMBER_CODE: this process has joined before, and that member still runs the earlier code of its engines. ' +
  'Close it before the next join, or restart the process.';

export interface NodeHostEvents {
  /** Called when clients can connect, and again when another process has taken the node over. */
  joined(nodeId: NodeId): void;
  /** Called when this process has a node that has to say goodbye, or has none any more. */
  running(is: boolean): void;
}

/**
 * A program's part of its member. Of the processes of a host that are the same member, one runs the node. The others
 * pass their clients on to it, and one of them takes over when that process has gone, or that of another member of
 * the host.
 */
export class NodeHost implements NodeHandle {
  /** 0 until the member has joined a ring. */
  nodeId: NodeId = 0;
  /** Resolves with the reason, unless the member was asked to leave. */
  readonly left: Promise<CoterieError | undefined>;
  private readonly leaving = new AbortController();
  /** Aborts when the process is about to exit. */
  private readonly exiting = new AbortController();
  private readonly streams = new Set<PortStream>();
  /** Hands a client to the node. False if that does not listen now. */
  private serve: ((stream: PortStream, leases: boolean) => boolean | Promise<boolean>) | undefined;
  private node: Pick<NodeHandle, 'report' | 'refused'> | undefined;
  private readonly complaints = new Complaints(
    loggerOf((level, text) => this.log(level, text)),
    { now: () => performance.now(), wall: Date.now },
  );
  private over = false;
  /** The replicated states, while discovery gives this replica another id. */
  private readonly states = new Map<string, unknown>();

  constructor(
    private readonly options: MemberConfiguration,
    private readonly log: Log,
    private readonly events: NodeHostEvents,
  ) {
    this.left = this.run()
      .then(
        () => undefined,
        (error: unknown) =>
          error instanceof CoterieError
            ? error
            : ended(error instanceof Error ? error.message : String(error), error),
      )
      .finally(() => {
        this.over = true;
        for (const stream of this.streams) stream.destroy();
      });
  }

  /** Connects a client. While no node listens, it waits for the next one. */
  connect(port: MessagePort, leases: boolean = false): PortStream {
    const stream = new PortStream(port);
    this.streams.add(stream);
    stream.once('close', () => this.streams.delete(stream));
    void (async () => {
      while (!stream.destroyed && !(await this.serve?.(stream, leases))) {
        if (this.over) stream.destroy();
        else await setTimeout(RETRY_DELAY_MS);
      }
    })();
    return stream;
  }

  /** A process that only passes its clients on has no node to show the problem, and just warns. */
  report(problem: Problem | undefined): void {
    this.node?.report(problem);
  }

  refused(limit: Limit, count: number | undefined): void {
    if (this.node !== undefined) this.node.refused(limit, count);
    else this.complaints.warn(`COTERIE_W_LIMIT: ${limit.what} ${limit.hint}`, limit.name);
  }

  /** @param atOnce a voter does not wait for its turn */
  leave(reason: string, atOnce: boolean = false): void {
    if (atOnce) this.exiting.abort();
    this.leaving.abort(reason);
  }

  private async run(): Promise<void> {
    let choice = await chooseMember(this.options, this.log);
    for (;;) {
      const { node, folder, election } = choice;
      let vacant: Choice | undefined;
      try {
        if (election?.role === 'secondary') vacant = await this.standBy(choice, election);
        else if (this.options.discover === undefined) return await this.hostListed(node, folder);
        else return await this.hostDiscovered(this.options.discover, folder);
      } finally {
        this.serve = undefined;
        election?.release();
        // This fails if another process uses it by now.
        if (election?.role === 'primary' && this.options.runDir === undefined)
          attempt(() => rmdirSync(folder!));
        this.events.running(false);
      }
      if (this.leaving.signal.aborted) return vacant?.election?.release();
      choice = vacant ?? (await chooseMember(this.options, this.log));
      if (choice.election?.role === 'primary') this.warnOfLoss();
    }
  }

  /** Uses the node of another process, until that has gone or this process has won the member that is returned. */
  private async standBy(shared: Choice, secondary: Secondary): Promise<Choice | undefined> {
    const done = new AbortController();
    const vacancy = awaitVacancy(this.options, shared, this.log, done.signal);
    void vacancy.then((choice) => choice && secondary.release());
    await this.usePrimary(secondary, shared.folder!, shared.port!).finally(() => done.abort());
    return vacancy;
  }

  /** A node that has a folder or peers notices by itself that its state is gone. */
  private warnOfLoss(): void {
    const { folder, nodes, nonVoter, discover } = this.options;
    if (folder !== undefined || nonVoter !== undefined || (discover?.size ?? nodes.length) > 1) return;
    this.log(
      'warn',
      'COTERIE_W_STATE_LOST: takes over the only voter from a process that has ended, so its tables start empty unless ' +
        'a replica without a vote has them. To keep them, give join "members" and a "folder".',
    );
  }

  /** Runs the node of a listed member. While another replica has the member's name, a waiting node stands in for it. */
  private async hostListed(id: string | undefined, runFolder: string | undefined): Promise<void> {
    const { signal } = this.leaving;
    const { NameIsShared, awaitOwnName } = await import('./shared-names.js');
    do {
      try {
        return await this.host(this.options, id, runFolder, signal);
      } catch (error) {
        if (!(error instanceof NameIsShared)) throw error;
        this.log(
          'warn',
          `COTERIE_W_MEMBER_WAITING: waits until its name stands only for this host. ${error.message}`,
        );
        const { node } = error.shared;
        const over = new AbortController();
        onAbort(
          over.signal,
          onAbort(signal, () => over.abort(signal.reason)),
        );
        void awaitOwnName(node, over.signal).then(() => over.abort('its name now stands only for this host'));
        await this.host(await waitingOptions(this.options, node), `${node.nodeid}`, runFolder, over.signal);
        // An operator has stopped the node.
        if (!over.signal.aborted) return over.abort();
      }
    } while (!signal.aborted);
  }

  /** Runs a node under each id that discovery gives this replica. */
  private async hostDiscovered(discover: Discover, runFolder: string | undefined): Promise<void> {
    const { signal } = this.leaving;
    const { Discovery } = await import('./discovery/discovery.js');
    const discovery = await Discovery.open(this.options, discover, this.log, signal);
    if (discovery === undefined) return;
    this.events.running(true);
    try {
      while (!signal.aborted) {
        discovery.vacate();
        const { id } = discovery;
        if (id === undefined) {
          await once(discovery, 'change', { signal }).catch(() => undefined);
          continue;
        }
        const over = new AbortController();
        const stop = onAbort(signal, () => {
          void discovery.awaitTurn(this.exiting.signal).then(() => over.abort(signal.reason));
        });
        onAbort(over.signal, stop);
        discovery.on('change', () => {
          if (discovery.id === id) return;
          over.abort(
            discovery.id === undefined
              ? 'another replica has taken its id'
              : `it becomes node ${discovery.id}`,
          );
        });
        await this.host(this.options, `${id}`, runFolder, over.signal, discovery);
        discovery.removeAllListeners('change');
        if (!over.signal.aborted) return;
      }
    } finally {
      await discovery.close();
    }
  }

  /** Runs the node until it has left. @param leaving aborts with the reason to leave */
  private async host(
    options: MemberConfiguration,
    id: string | undefined,
    runFolder: string | undefined,
    leaving: AbortSignal,
    discovery?: Discovery,
  ): Promise<void> {
    // A starting node blocks this thread, so the clients here first get time to notice the end of the previous node.
    if (this.node !== undefined) await setTimeout(RETRY_DELAY_MS);
    const nodes = discovery?.nodes ?? options.nodes;
    // Secondaries do not load the executive. Jest on Node.js 20 fails to link concurrent imports that share a module.
    const { MemberNode } = await import('./node.js');
    const { PortListener } = await import('./port-listener.js');
    const listener = new PortListener(runFolder && join(runFolder, SOCKET_NAME), {
      warn: (message) => this.log('warn', message),
      error: (message) => this.log('error', message),
    });
    // `wanted` skips the wait for a successor, which also suits `join.local` once all its members are closing.
    const isLast = (): boolean => options.staying !== undefined && Atomics.load(options.staying, 0) === 0;
    const wanted = (): boolean => leaving.aborted && (!this.leaving.signal.aborted || isLast());
    // A waiting node has no state that the member could continue with.
    const carryOver = options === this.options ? { states: this.states, wanted } : undefined;
    const node = await MemberNode.build({ ...options, nodes }, id, listener, this.log, carryOver);
    this.events.running(true);
    const starting = node.start();
    this.node = node;
    onAbort(leaving, () => node.leave(leaving.reason as string));
    void node.ready.then(() => {
      this.serve = (stream) => listener.connect(stream);
      this.events.joined((this.nodeId = node.nodeId));
    });
    await starting;
    const unfollow = discovery?.follow(node);
    const { kind, reason } = await node.ended.finally(unfollow);
    // The watchdog has terminated an engine together with the executive, which starts again without it.
    if (reason === 'COTERIE_E_ENGINE_LOOP' && !leaving.aborted)
      return this.host(options, id, runFolder, leaving, discovery);
    if (kind !== 'asked') throw ended(reason);
  }

  /** Uses the node of another process until that has gone. */
  private async usePrimary(secondary: Secondary, folder: string, port: number): Promise<void> {
    const gone = new AbortController();
    const { signal } = gone;
    void secondary.primaryGone.then(() => gone.abort());
    const stop = onAbort(this.leaving.signal, () => secondary.release());
    onAbort(signal, stop);
    const path = join(folder, SOCKET_NAME);
    const relays = new Relays(path);
    const waitWarning = new WaitWarning(this.log);
    // The primary starts its node again when discovery gives it another id.
    while (!signal.aborted) {
      const probe = await connect({ path, service: SERVICE, wait: 1000, signal }).catch((error: unknown) => {
        waitWarning.waits(`the process that runs this member: ${(error as Error).message}`);
      });
      if (probe !== undefined) {
        try {
          // Only now is it certain that the origin describes the process that runs the node.
          if (!signal.aborted) refuseOtherCluster(folder, this.options, port);
        } catch (error) {
          await probe.close();
          throw error;
        }
        this.serve = (stream, leases) => relays.add(stream, leases);
        this.log('info', `shares member ${probe.nodeId} with the process that runs it at ${folder}`);
        if (runsOtherCodeHere(folder, this.options)) this.log('warn', OTHER_CODE_WARNING);
        this.events.joined((this.nodeId = probe.nodeId));
        await Promise.race([probe.closed, secondary.primaryGone]);
        await probe.close();
        waitWarning.reset();
      }
      if (!signal.aborted) await setTimeout(RETRY_DELAY_MS);
    }
    // Taking the node over blocks this thread for long. The clients must hear first that their locks are lost.
    this.serve = undefined;
    await relays.hangUp();
  }
}
