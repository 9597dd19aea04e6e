import { SlabPool, type Logger, type NodeId, type Slab } from '@coterie/sdk';
import { EventQueue, Prng, SimulatedProcess } from '@coterie/testkit/simulation';
import { createTotem, type Totem, type TotemPorts, type TotemSettings } from '@coterie/totem';
import { isMajority, type Topology } from './topology.js';

/** When the links break: in a ring of all nodes, or before the nodes start. */
export type Onset = 'running' | 'start';

/** The timeouts of members. */
const SETTINGS: Omit<TotemSettings, 'nodeId'> = {
  token: 400,
  tokenWarning: 0,
  tokenRetransmit: 95,
  hold: 66,
  join: 50,
  sendJoin: 0,
  consensus: 480,
  merge: 200,
  failRecvConst: 2500,
  seqnoUnchangedConst: 30,
  heartbeatFailuresAllowed: 0,
  maxNetworkDelay: 50,
  windowSize: 50,
  maxMessages: 17,
  missCountConst: 5,
  cancelTokenHoldOnRetransmit: false,
  netmtu: 1500,
};

/** The resolution of the downtime, per token timeout. */
const SAMPLES = 16;

const ignore = (): void => undefined;
const log: Logger = {
  error: ignore,
  warn: ignore,
  info: ignore,
  debug: ignore,
  trace: ignore,
  enabled: () => false,
};
const pool = new SlabPool(2048, 256);

/** Totem alone on a network with broken links. Without an executive and checkers, a run takes milliseconds. */
export class Trial {
  /** For how many token timeouts no ring with the majority has been operational since the links broke. */
  downtime = 0;
  private readonly queue = new EventQueue();
  private readonly random: Prng;
  private readonly totems = new Map<NodeId, Totem>();
  /** The latency in milliseconds by sender and receiver, or Infinity for a broken link. */
  private readonly latency: number[][];
  private readonly batch = {
    count: 1,
    offsets: new Uint32Array(1),
    lengths: new Uint32Array(1),
    senders: new Uint32Array(1),
  };
  private round = 0;
  /** For each writer of this round, the number of members that have not delivered its message. */
  private readonly missing = new Map<NodeId, number>();

  constructor(
    private readonly topology: Topology,
    onset: Onset,
    seed: number,
  ) {
    const random = (this.random = new Prng(seed));
    const ids = [0, ...topology.nodes];
    this.latency = ids.map(() => ids.map(() => 0.1 + 0.5 * random.next()));
    for (const id of topology.nodes) this.queue.after(random.below(20), () => this.start(id));
    if (onset === 'running') this.queue.runFor(3 * SETTINGS.token + random.below(SETTINGS.token));
    for (const [a, b] of topology.broken) this.latency[a]![b] = this.latency[b]![a] = Infinity;
  }

  /**
   * Lets each node of an operational ring with the majority send a message, and runs for a token timeout.
   * @returns the nodes whose message all members have delivered
   */
  write(): NodeId[] {
    this.round++;
    this.missing.clear();
    for (const [id, totem] of this.totems) {
      if (!this.isWritable(totem)) continue;
      this.missing.set(id, totem.members.length);
      totem.multicast('writes', Uint8Array.of(this.round));
    }
    for (let sample = 0; sample < SAMPLES; sample++) {
      this.queue.runFor(SETTINGS.token / SAMPLES);
      if (![...this.totems.values()].some((totem) => this.isWritable(totem))) this.downtime += 1 / SAMPLES;
    }
    return this.topology.nodes.filter((id) => this.missing.get(id) === 0);
  }

  private isWritable({ state, members }: Totem): boolean {
    return state === 'operational' && isMajority(this.topology, members);
  }

  private start(id: NodeId): void {
    const { topology, missing } = this;
    const votes = new Map(topology.nodes.map((node) => [node, Number(topology.voters.includes(node))]));
    const quorum = { possible: (ids: readonly NodeId[]) => isMajority(topology, ids), resign: ignore };
    let barriers = 0;
    let isBarrierDue = false;
    const totem = createTotem({ ...SETTINGS, nodeId: id, votes }, this.portsOf(id), {
      configuration: () => {
        barriers = 0;
        isBarrierDue = true;
      },
      tokenForwarded: () => {
        if (!isBarrierDue) return;
        isBarrierDue = false;
        totem.multicast('barriers', Uint8Array.of(totem.ring.sequence));
      },
      quorum: () => quorum,
      stateChanged: ignore,
      fatal: (error) => {
        throw error;
      },
    });
    totem.join('barriers', (_, view, offset) => {
      const isCurrent = view.getUint8(offset) === totem.ring.sequence % 256;
      if (isCurrent && ++barriers === totem.members.length) totem.synchronised(true);
    });
    totem.join('writes', (from, view, offset) => {
      if (view.getUint8(offset) === this.round % 256) missing.set(from, missing.get(from)! - 1);
    });
    this.totems.set(id, totem);
    totem.start();
  }

  private portsOf(id: NodeId): TotemPorts {
    const process = new SimulatedProcess(this.queue, 0);
    return {
      clock: process,
      timers: process,
      random: this.random,
      log,
      ringIds: { load: () => 0, prepare: () => true, reserve: (_, done) => done() },
      transport: {
        broadcast: (slab, offset, length) => {
          for (const to of this.topology.nodes) if (to !== id) this.send(id, to, slab, offset, length);
        },
        unicast: (to, slab, offset, length) => {
          this.send(id, to, slab, offset, length);
          return true;
        },
        flush: ignore,
        drain: ignore,
      },
    };
  }

  private send(from: NodeId, to: NodeId, source: Slab, offset: number, length: number): void {
    const latency = this.latency[from]![to]!;
    if (latency === Infinity) return;
    const slab = pool.take();
    slab.bytes.set(source.bytes.subarray(offset, offset + length));
    this.queue.after(latency, () => {
      const { count, offsets, lengths, senders } = this.batch;
      lengths[0] = length;
      senders[0] = from;
      this.totems.get(to)?.receive({ slab, count, offsets, lengths, senders });
      slab.release();
    });
  }
}
