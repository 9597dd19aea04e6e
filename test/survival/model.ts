import type { NodeId } from '@coterie/sdk';
import { MACHINES, votersAmong, type DiskState, type Setup } from './driver.js';

type Nodes = readonly NodeId[];

/** One life of a node. */
export interface Life {
  listed: Nodes;
  engine: 'runs' | 'failed' | 'missing';
  /** Its disk has had a fault, so it may end by itself. */
  mayExit: boolean;
  /** Its folder was emptied while it ran. */
  lostFiles?: boolean;
  /** The values that it is known to have in memory. Empty: it has not served yet. */
  readonly values: Set<string>;
}

export interface Machine {
  life: Life | undefined;
  installed: boolean;
  hasRunEngine: boolean;
  disk: DiskState;
  /** It has lost or never had its files, and has not caught up since. */
  amnesic: boolean;
}

/** What was done to the cluster, and what follows from that alone. It knows nothing of epochs. */
export class Model {
  /** The nodelist, and during scaling also the one before. */
  listed: Nodes;
  former: Nodes | undefined;
  /** votequorum keeps the highest expected votes. */
  expectedVotes: number;
  cutOff: Nodes = [];
  private readonly machines: readonly Machine[] = MACHINES.map(() => ({
    life: undefined,
    installed: true,
    hasRunEngine: false,
    disk: 'sound',
    amnesic: true,
  }));

  constructor(readonly setup: Setup) {
    this.listed = MACHINES.slice(0, setup.size);
    this.expectedVotes = this.votes(this.listed);
  }

  at(node: NodeId): Machine {
    return this.machines[node - 1]!;
  }

  get nodes(): Nodes {
    return [...new Set(this.lists.flat())];
  }

  get running(): Nodes {
    return this.nodes.filter((node) => this.at(node).life !== undefined);
  }

  /** Nodes without folders may get the engine while these are away, and found another state. */
  get isEngineNew(): boolean {
    return !this.setup.folders && !this.isMajority((node) => this.at(node).hasRunEngine);
  }

  /** The running nodes that this one can reach, with itself. */
  sideOf(node: NodeId): Nodes {
    return this.running.filter((other) => this.cutOff.includes(other) === this.cutOff.includes(node));
  }

  votes(nodes: Nodes): number {
    return votersAmong(this.setup, nodes).length;
  }

  isMajority(counts: (node: NodeId) => boolean): boolean {
    return this.lists.every((list) => 2 * this.votes(list.filter(counts)) > this.votes(list));
  }

  /** The nodes of a sound majority: they reach each other, and have their engine, a working disk, and their state. */
  get soundMajority(): Nodes {
    // Nodes with different lists need not admit each other.
    if (this.running.some((node) => this.at(node).life!.listed !== this.listed)) return [];
    const sound = this.running.filter((node) => {
      const { life, disk } = this.at(node);
      return life!.engine === 'runs' && disk === 'sound' && this.hasState(node);
    });
    return sound.filter((node) => {
      const side = this.sideOf(node);
      return (
        2 * this.votes(side) > this.expectedVotes &&
        this.isMajority((other) => side.includes(other) && sound.includes(other))
      );
    });
  }

  /** The operator has unlisted nodes, although those that stay are no majority with the state. */
  get hasShrunkTooEarly(): boolean {
    const { former = [], listed } = this;
    return (
      former.length > listed.length &&
      !this.isMajority((node) => listed.includes(node) && this.hasState(node))
    );
  }

  private hasState(node: NodeId): boolean {
    const { life, amnesic } = this.at(node);
    return !amnesic && (this.setup.durable || (life?.values.size ?? 0) > 0);
  }

  private get lists(): readonly Nodes[] {
    return this.former === undefined ? [this.listed] : [this.listed, this.former];
  }
}
