import type { Endpoint } from '@coterie/udp-sockets';

/** The faults that affect one direction of a link, in addition to any faults of the whole network. */
export interface LineConditions {
  /** Whether all datagrams are lost. */
  cut: boolean;
  /**
   * Makes the line alternate between down and up, staying in each state for this many milliseconds. 0 turns this off.
   */
  flapping: number;
  /**
   * `loss` is the probability that a datagram is lost, and `damage` is the probability that one of its bits is flipped.
   */
  loss: number;
  damage: number;
  /** Extra latency in milliseconds. */
  delay: number;
  /** The path MTU in bytes. A larger IP packet is dropped silently if it must not be fragmented. */
  mtu: number;
}

/** The conditions of a line without faults. */
class SoundLine implements LineConditions {
  cut = false;
  flapping = 0;
  loss = 0;
  damage = 0;
  delay = 0;
  mtu = Infinity;
}

/** One direction of a link between two nodes. Tests may change its conditions at any time. */
export class Line extends SoundLine {
  /** The last datagram that was sent on this line, together with its route, so that a test can send it again. */
  last: { readonly bytes: Uint8Array; readonly route: Route } | undefined;
  /** @internal When the last datagram arrives, of those that keep their order. */
  arrival = 0;

  /** Returns whether the line is down at the virtual time `now`. */
  isDead(now: number): boolean {
    return this.cut || (this.flapping > 0 && Math.floor(now / this.flapping) % 2 === 0);
  }

  calm(): void {
    Object.assign(this, new SoundLine());
  }
}

/** The route of datagrams from one socket to another. */
export interface Route {
  readonly link: number;
  readonly source: Endpoint;
  readonly destination: Endpoint;
  readonly line: Line;
  /** Whether the route's IP packets must not be fragmented. */
  readonly whole: boolean;
}
