import { CoterieError, type PacketBatch, type Timer, type Timers } from '@coterie/sdk';
import type { SendQueue } from '@coterie/sdk/transport';
import { type EndpointEvents, type Failure, loadAddon, type NativeEndpoint } from './addon.js';
import type { Counters } from './counters.js';
import { InFlight } from './in-flight.js';
import { explainOpenError } from './opening.js';
import { BUFFERS, depthOf, ReceivePool } from './receive-pool.js';

/** The timeout for joining the group, which may need an answer from a subnet manager. */
const JOIN_TIMEOUT_MS = 10_000;
/** The maximum number of datagrams in flight. A token visit sends fewer. */
const SENDS = 1024;
/** The number of memory blocks for sending that stay registered. */
const REGIONS = 64;
/**
 * The minimum number of receive buffers. A window has messages from all members, and recovery, joins and tokens need
 * room as well.
 */
const MIN_RECEIVES = 512;

export interface LinkOptions {
  readonly address: string;
  readonly port: number;
  readonly nodeId: number;
  readonly group: string;
  /** The requested number of receive buffers. */
  readonly receives: number;
}

/** The events of a link; see {@link EndpointEvents}. */
export interface LinkEvents extends Pick<EndpointEvents, 'established' | 'pathFailed' | 'requested'> {
  received(batch: PacketBatch): void;
  /** The link has failed and is closed. The device does not use any memory now. */
  down(reason: Failure, status: number): void;
}

/** This node's end of the network: an endpoint that has joined the group, and the memory that the device uses. */
export class Link {
  private endpoint: NativeEndpoint | undefined;
  private pool: ReceivePool | undefined;
  private readonly inFlight = new InFlight();
  private readonly inbox = { offsets: new Uint32Array(BUFFERS), lengths: new Uint32Array(BUFFERS) };
  private readonly receives: number;
  /** Ends the wait for the group, with the reason if it could not be joined. */
  private joining: ((failure: string | undefined) => void) | undefined;
  private readonly joinTimer: Timer;

  constructor(
    private readonly options: LinkOptions,
    private readonly queue: SendQueue,
    private readonly counters: Counters,
    timers: Timers,
    private readonly events: LinkEvents,
  ) {
    this.receives = Math.max(MIN_RECEIVES, options.receives);
    this.joinTimer = timers.timer(() => this.settle(`timeout: no response within ${JOIN_TIMEOUT_MS} ms`));
  }

  /** The endpoint; undefined while the link is down. */
  get up(): NativeEndpoint | undefined {
    return this.joining === undefined ? this.endpoint : undefined;
  }

  /** Opens the endpoint and joins the group. @throws CoterieError after it has closed everything again */
  async open(): Promise<void> {
    try {
      const endpoint = this.openEndpoint();
      this.serve(endpoint);
      endpoint.join(this.options.group);
      this.joinTimer.start(JOIN_TIMEOUT_MS);
      // The answer comes from the event loop.
      const failure = await new Promise<string | undefined>((resolve) => (this.joining = resolve));
      if (failure !== undefined || this.endpoint === undefined)
        throw this.noGroup(failure ?? 'the link went down');
    } catch (error) {
      this.close();
      throw explainOpenError(error, this.options.address, this.options.port);
    } finally {
      this.joinTimer.stop();
    }
  }

  /** The size in bytes of the largest datagram that the port of the open link carries. */
  get mtu(): number {
    return this.endpoint!.info().mtu;
  }

  /** Sends all packets of the queue. The caller may clear the queue afterwards. The link must be up. */
  send(): void {
    const { count, slabs, memory } = this.queue;
    this.inFlight.hold(slabs, this.endpoint!.send(count, memory));
  }

  close(): void {
    this.endpoint?.close();
    this.endpoint = undefined;
    this.settle('closed');
    this.inFlight.release(Infinity);
    this.pool?.withdraw();
  }

  private openEndpoint(): NativeEndpoint {
    const { address, port, nodeId } = this.options;
    this.endpoint = new (loadAddon().Endpoint)({
      address,
      port,
      node: nodeId,
      receives: depthOf(this.receives),
      sends: SENDS,
      regions: REGIONS,
      counters: this.counters.values,
      queue: this.queue,
      inbox: this.inbox,
      events: this.listener(),
    });
    return this.endpoint;
  }

  private serve(endpoint: NativeEndpoint): void {
    const { device, port, state, mtu } = endpoint.info();
    if (state !== 'active') throw new CoterieError('COTERIE_E_IB_LINK', `${device} port ${port} is ${state}`);
    // The pool is reused, because the ring may still retain packets in its slabs.
    if (this.pool?.datagram !== mtu) {
      this.pool = new ReceivePool(mtu, this.receives, this.inbox, this.counters, (batch) =>
        this.events.received(batch),
      );
    }
    this.pool.serve(endpoint);
  }

  private listener(): EndpointEvents {
    return {
      // The events of paths go straight to the owner of the link.
      ...this.events,
      completions: (sent, slab, count, exhausted) => {
        this.inFlight.release(sent);
        this.pool!.deliver(slab, count, exhausted);
      },
      joined: () => this.settle(undefined),
      failed: (reason, status) => this.failed(reason, status),
    };
  }

  private failed(reason: Failure, status: number): void {
    if (this.settle(`${reason}, status ${status}`)) return;
    this.close();
    this.events.down(reason, status);
  }

  /** Ends the attempt to join the group. Returns false if there is none. */
  private settle(failure: string | undefined): boolean {
    const { joining } = this;
    this.joining = undefined;
    joining?.(failure);
    return joining !== undefined;
  }

  private noGroup(reason: string): CoterieError {
    return new CoterieError(
      'COTERIE_E_IB_GROUP',
      `the group ${this.options.group} could not be joined: ${reason}`,
    );
  }
}
