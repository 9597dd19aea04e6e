import { BlockList, isIP } from 'node:net';
import { getSystemErrorName } from 'node:util';
import type { Logger, NodeId, PeerStatus, Slab, Timer, Timers } from '@coterie/sdk';
import type { ResolvedMember } from '@coterie/sdk/transport';
import type { NativeEndpoint } from './addon.js';
import type { Counters } from './counters.js';

/** The timeout for resolving a member's address. */
const RESOLVE_TIMEOUT_MS = 1_000;
/** The timeout for setting up a path. rdma_cm itself would try for a minute to reach a dead member. */
const ATTEMPT_TIMEOUT_MS = 2_000;
/** The minimum and the maximum backoff. */
const MIN_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 1_000;

/** The last packet for a member, which is kept until the path to the member is up. */
export interface Held {
  readonly slab: Slab;
  readonly offset: number;
  readonly length: number;
  /** Whether the packet may be sent once the path is up. */
  flushed: boolean;
}

/** The path to one member. The addon has its address handle and the number of its queue pair under `number`. */
class Path {
  up = false;
  /** Why the path is down. It has no meaning while the path is up. */
  reason = 'connecting';
  attempting = false;
  failures = 0;
  complained = false;
  queuePair = 0;
  gid: string | undefined;
  held: Held | undefined;

  constructor(
    readonly number: number,
    readonly member: ResolvedMember,
    readonly timer: Timer,
  ) {}
}

/**
 * The paths to the members. Each side sets up its own path to the other, and sends it the number of its queue pair.
 * When a member has a new queue pair, because its daemon or device has restarted, the others renew their paths to it.
 */
export class Paths {
  private readonly paths = new Map<NodeId, Path>();
  private readonly byNumber: (Path | undefined)[] = [];
  private listed = new BlockList();
  private endpoint: NativeEndpoint | undefined;
  /** Whether a packet was kept since the last flush. */
  private unflushed = false;

  constructor(
    private readonly port: number,
    private readonly timers: Timers,
    private readonly counters: Counters,
    private readonly log: Logger,
    /** Called when a path is up. The held packet may be sent now, and the accepted sources have changed. */
    private readonly pathUp: (number: number, held: Held | undefined) => void,
  ) {}

  /** Sets the other members. The path to a member that has not changed is kept. */
  set(members: readonly ResolvedMember[]): void {
    const now = new Map(members.map((member) => [member.nodeId, member]));
    for (const [node, path] of this.paths) {
      const member = now.get(node);
      if (member?.address === path.member.address && member.port === path.member.port) now.delete(node);
      else this.remove(path);
    }
    for (const member of now.values()) this.add(member);
    this.listed = new BlockList();
    for (const { member } of this.paths.values())
      this.listed.addAddress(member.address, familyOf(member.address));
  }

  /** Sets up all paths over a new endpoint. */
  start(endpoint: NativeEndpoint): void {
    this.endpoint = endpoint;
    for (const path of this.paths.values()) this.attempt(path);
  }

  /** Abandons all paths, because the endpoint is closed. */
  stop(): void {
    this.endpoint = undefined;
    for (const path of this.paths.values()) {
      path.timer.stop();
      this.down(path, 'link down');
      this.drop(path);
    }
  }

  /** The target number of a member; 0 while its path is down, undefined if it is not a member. */
  find(node: NodeId): number | undefined {
    const path = this.paths.get(node);
    return path && (path.up ? path.number : 0);
  }

  /** Keeps a packet for a member until its path is up. It replaces the packet that was kept before. */
  hold(node: NodeId, slab: Slab, offset: number, length: number): void {
    const path = this.paths.get(node)!;
    this.drop(path);
    if (this.endpoint === undefined) {
      this.counters.add('tx_dropped.link_down');
      return;
    }
    slab.retain();
    path.held = { slab, offset, length, flushed: false };
    this.unflushed = true;
  }

  /** Lets the held packets be sent once their paths are up. */
  flush(): void {
    if (!this.unflushed) return;
    this.unflushed = false;
    for (const { held } of this.paths.values()) if (held) held.flushed = true;
  }

  /** The GIDs of the members whose paths are up. */
  gids(): string[] {
    return [...this.paths.values()].flatMap(({ gid }) => gid ?? []);
  }

  status(): PeerStatus[] {
    return [...this.paths.values()].map(({ member, up, reason }) => ({
      nodeId: member.nodeId,
      address: member.address,
      up,
      reason: up ? undefined : reason,
    }));
  }

  established(number: number, gid: string, node: number, queuePair: number): void {
    const path = this.byNumber[number];
    if (path === undefined) return;
    if (node !== path.member.nodeId) {
      this.fail(path, `node ${node} answers at ${path.member.address}`);
      return;
    }
    path.timer.stop();
    const held = path.held;
    Object.assign(path, { up: true, attempting: false, failures: 0, held: undefined, gid, queuePair });
    this.counters.add('paths_established');
    if (path.complained) this.log.info(`The path to node ${node} (${path.member.address}) is up`);
    path.complained = false;
    this.pathUp(number, held);
    held?.slab.release();
  }

  failed(number: number, step: string, status: number): void {
    const path = this.byNumber[number];
    if (path !== undefined) this.fail(path, `${step}: ${nameOf(status)}`);
  }

  /** Called when a member sets up its path to this node. Returns false if it is not in the nodelist. */
  requested(address: string, node: number, queuePair: number): boolean {
    const path = this.paths.get(node);
    if (path === undefined || !this.listed.check(address, familyOf(address))) {
      this.counters.add('paths_refused');
      return false;
    }
    if (path.up && path.queuePair !== queuePair) {
      this.counters.add('paths_renewed');
      this.down(path, 'the member has a new queue pair');
    }
    if (!path.up && !path.attempting) {
      path.failures = 0;
      this.attempt(path);
    }
    return true;
  }

  private add(member: ResolvedMember): void {
    let number = this.byNumber.indexOf(undefined, 1);
    if (number < 1) number = Math.max(1, this.byNumber.length);
    const timer = this.timers.timer(() => this.expired(path));
    const path: Path = new Path(number, member, timer);
    this.byNumber[number] = path;
    this.paths.set(member.nodeId, path);
    this.attempt(path);
  }

  private remove(path: Path): void {
    path.timer.stop();
    this.drop(path);
    this.endpoint?.cancel(path.number);
    this.byNumber[path.number] = undefined;
    this.paths.delete(path.member.nodeId);
  }

  private attempt(path: Path): void {
    if (this.endpoint === undefined) return;
    const { address, port } = path.member;
    path.attempting = true;
    const error = this.endpoint.connect(path.number, address, port || this.port, RESOLVE_TIMEOUT_MS);
    if (error === 0) path.timer.start(ATTEMPT_TIMEOUT_MS);
    else this.fail(path, nameOf(error));
  }

  private expired(path: Path): void {
    if (!path.attempting) {
      this.attempt(path);
      return;
    }
    this.endpoint?.cancel(path.number);
    this.counters.add('paths_timed_out');
    this.fail(path, `timeout: no response within ${ATTEMPT_TIMEOUT_MS} ms`);
  }

  private fail(path: Path, reason: string): void {
    this.counters.add('paths_failed');
    this.down(path, reason);
    if (!path.complained) {
      const { nodeId, address } = path.member;
      this.log.warn(`There is no path to node ${nodeId} (${address}) yet: ${reason}. Retrying.`);
    }
    path.complained = true;
    path.timer.start(Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS << Math.min(path.failures++, 10)));
  }

  private down(path: Path, reason: string): void {
    Object.assign(path, { up: false, attempting: false, reason });
  }

  private drop(path: Path): void {
    if (path.held === undefined) return;
    path.held.slab.release();
    path.held = undefined;
    this.counters.add('tx_dropped.no_path');
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}

function nameOf(error: number): string {
  return error > 0 ? getSystemErrorName(-error) : `status ${error}`;
}
