/**
 * A program between the nodes of a cluster. For each pair of nodes it has a port, which receives what the first node sends
 * to the second. It passes the packets on, late, twice or not at all, and can add forgeries.
 *
 * Its arguments are the UDP ports of the nodes. It sends {@link RelayPorts} to its parent, and answers each {@link Order} with the
 * number of forgeries so far.
 */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { Prng } from '@coterie/testkit';
import { Mutator } from '../hostile-input/mutate.js';

const ADDRESS = '127.0.0.1';
/** Bytes of the receive buffer. It must hold the messages of a whole window even if the machine is busy. */
const BUFFER = 4 * 1024 * 1024;

/** The faults of the packets from one node to another. */
export interface Fault {
  readonly cut: boolean;
  /** The share of lost packets, from 0 to 1. */
  readonly loss: number;
  /** The share of packets that arrive twice. */
  readonly duplication: number;
  /** The longest delay of a packet in milliseconds. Delays differ, so packets overtake each other. */
  readonly jitter: number;
  /** Number of mutated copies of earlier packets that the relay sends each second. */
  readonly forgeries: number;
}

/** Sets the faults of the packets from one node to another. The first node is 1. */
export interface Order {
  readonly from: number;
  readonly to: number;
  readonly fault: Fault;
}

/** `relayPorts[a - 1][b - 1]` is the port that receives packets from node a to node b. */
export type RelayPorts = readonly (readonly number[])[];

export const NO_FAULTS: Fault = { cut: false, loss: 0, duplication: 0, jitter: 0, forgeries: 0 };

/** Milliseconds between bursts of forgeries. */
const PAUSE = 10;
/** Bytes of the longest forgery. The packets of the nodes are shorter. */
const LARGEST = 9000;
/** Number of earlier packets that the relay keeps for each pair of nodes. */
const MEMORY = 64;

let forged = 0;
const mutator = new Mutator(LARGEST);
const random = new Prng(randomInt(2 ** 32));

class Direction {
  fault = NO_FAULTS;
  private readonly past: Buffer[] = [];

  constructor(
    private readonly socket: Socket,
    private readonly target: number,
  ) {
    socket.on('message', (packet) => this.pass(packet));
  }

  /** Sends forgeries. Call it every {@link PAUSE} milliseconds. */
  forge(): void {
    const { past } = this;
    for (let left = (this.fault.forgeries * PAUSE) / 1000; left > 0 && past.length > 0; left--, forged++) {
      this.deliver(mutator.next(random, { seeds: past }).slice());
    }
  }

  private pass(packet: Buffer): void {
    if (this.past.length < MEMORY) this.past.push(packet);
    else this.past[Math.floor(Math.random() * MEMORY)] = packet;
    const { cut, loss, duplication, jitter } = this.fault;
    if (cut || Math.random() < loss) return;
    const times = Math.random() < duplication ? 2 : 1;
    for (let i = 0; i < times; i++) {
      if (jitter === 0) this.deliver(packet);
      else setTimeout(() => this.deliver(packet), Math.random() * jitter);
    }
  }

  private deliver(packet: Uint8Array): void {
    // The daemon may not run, which is no error.
    this.socket.send(packet, this.target, ADDRESS, () => undefined);
  }
}

async function open(): Promise<Socket> {
  const socket = createSocket('udp4');
  socket.on('error', () => undefined);
  await new Promise<void>((resolve) => socket.bind(0, ADDRESS, resolve));
  socket.setRecvBufferSize(BUFFER);
  return socket;
}

async function main(targets: readonly number[]): Promise<void> {
  const directions: Direction[][] = [];
  const relayPorts: number[][] = [];
  for (const own of targets) {
    const sockets = await Promise.all(targets.map(open));
    relayPorts.push(sockets.map((socket, to) => (targets[to] === own ? own : socket.address().port)));
    directions.push(sockets.map((socket, to) => new Direction(socket, targets[to]!)));
  }
  process.on('message', ({ from, to, fault }: Order) => {
    directions[from - 1]![to - 1]!.fault = fault;
    process.send!(forged);
  });
  setInterval(() => directions.flat().forEach((direction) => direction.forge()), PAUSE);
  process.on('disconnect', () => process.exit());
  process.send!(relayPorts);
}

if (process.send !== undefined && process.argv.length > 2) await main(process.argv.slice(2).map(Number));
