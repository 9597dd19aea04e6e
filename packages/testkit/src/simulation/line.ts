import type { Endpoint } from '@coterie/udp-sockets';

/** Faults of one direction of a link, in addition to those of the whole network. */
export interface LineConditions {
  /** Whether all datagrams are lost. */
  cut: boolean;
  /** The line is alternately down and up for this many milliseconds each. With 0 it is always up. */
  flapping: number;
  /** Probabilities that a datagram gets lost, and that one of its bits changes. */
  loss: number;
  damage: number;
  /** Extra latency in milliseconds. */
  delay: number;
  /** The path MTU in bytes. Larger IP packets that must not be fragmented are lost silently. */
  mtu: number;
}

const sound: Readonly<LineConditions> = {
  cut: false,
  flapping: 0,
  loss: 0,
  damage: 0,
  delay: 0,
  mtu: Infinity,
};

/** One direction of a link between two nodes. Tests may change its conditions at any time. */
export class Line implements LineConditions {
  cut = sound.cut;
  flapping = sound.flapping;
  loss = sound.loss;
  damage = sound.damage;
  delay = sound.delay;
  mtu = sound.mtu;
  /** The last datagram and its route, for tests that send it again. */
  last: { readonly bytes: Uint8Array; readonly route: Route } | undefined;
  /** @internal When the last datagram arrives, of those that keep their order. */
  arrival = 0;

  /** Whether the line is down at this time. */
  isDead(now: number): boolean {
    return this.cut || (this.flapping > 0 && Math.floor(now / this.flapping) % 2 === 0);
  }

  calm(): void {
    Object.assign(this, sound);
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
