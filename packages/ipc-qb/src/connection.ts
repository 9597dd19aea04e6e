import { BEHIND, EVENT_QUEUE_LIMIT, type ClientRouter, type Connection, type Peer } from '@coterie/sdk';
import { FLOW_CONTROL, GO, NOT_READ } from './addon.js';
import { HeldRequests } from './held-requests.js';

/**
 * The size in bytes of waiting requests from which a client is no longer read, because it ignores flow control.
 * Requests that were sent before it knew of flow control need less: only what fits into its ring or socket and the
 * addon.
 */
const HELD_LIMIT = 8 * 1024 * 1024;

/** The server, as its connections see it. */
export interface ConnectionHost {
  readonly router: ClientRouter;
  /** The number of bytes that wait in the addon because the client does not read. */
  waiting(slot: number): number;
  reserve(
    slot: number,
    kind: 'response' | 'event',
    size: number,
  ): { view: DataView; offset: number } | undefined;
  commit(): void;
  hold(slot: number, hold: number): void;
  close(connection: QbConnection, reason: string): void;
}

/** The connection of a libqb client. */
export class QbConnection implements Connection {
  readonly blocking = true;
  handle = 0;
  private open = true;
  /** Requests that backpressure holds up. */
  private readonly held = new HeldRequests();
  private paused = false;
  private holding = GO;

  constructor(
    readonly slot: number,
    readonly peer: Peer,
    private readonly host: ConnectionHost,
  ) {}

  get behind(): boolean {
    return this.unread >= BEHIND;
  }

  get unread(): number {
    return this.host.waiting(this.slot);
  }

  /** Takes one whole request frame. Its bytes are valid during the call only. */
  request(view: DataView, offset: number, length: number): void {
    if (!this.open) return;
    const { held } = this;
    const others = !held.empty;
    if (!this.paused && !others) {
      if (this.host.router.request(this.handle, view, offset, length) === 'taken') return;
      this.paused = true;
    }
    held.add(view, offset, length);
    this.hold(held.bytes > HELD_LIMIT ? NOT_READ : FLOW_CONTROL);
    if (others) this.host.router.queued(this.handle, view, offset);
  }

  reserve(
    kind: 'response' | 'event',
    size: number,
    limit = EVENT_QUEUE_LIMIT,
  ): { view: DataView; offset: number } | undefined {
    if (!this.open || this.unread + size > limit) return undefined;
    return this.host.reserve(this.slot, kind, size);
  }

  commit(): void {
    this.host.commit();
  }

  pause(paused: boolean): void {
    this.paused = paused;
    if (!paused) this.offer();
  }

  close(reason: string): void {
    if (this.open) this.host.close(this, reason);
  }

  /** Stops all traffic of the connection. */
  end(): void {
    this.open = false;
    this.held.clear();
  }

  private offer(): void {
    const { held } = this;
    while (this.open && !this.paused && !held.empty) {
      const { view, offset, length } = held.first;
      if (this.host.router.request(this.handle, view, offset, length) === 'busy') {
        this.paused = true;
        return;
      }
      // The engine may have ended the connection.
      if (this.open) held.remove();
    }
    if (this.open && held.empty) this.hold(GO);
  }

  private hold(hold: number): void {
    if (hold === this.holding) return;
    this.holding = hold;
    this.host.hold(this.slot, hold);
  }
}
