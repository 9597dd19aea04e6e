import { randomBytes } from 'node:crypto';
import { attempt, type Cluster, CsError, type NodeId, type Timer, type Timers } from '@coterie/sdk';
import { ChangeRound } from '@coterie/sdk/host';
import type { ClusterReload } from './cluster-reload.js';
import { KeyExchange } from './key-exchange.js';
import type { KeyAnswer, KeyStep } from './reload-wire.js';

/** Bytes, as corosync-keygen makes them. */
const KEY_BYTES = 256;
/** Milliseconds for each step, and between two looks at the rollover. */
const STEP_TIMEOUT_MS = 15_000;
const POLL_MS = 50;

/** Gets the reasons why the rotation has failed, one per line. The list is empty if all nodes use the new key. */
type Done = (failures: readonly string[]) => void;

type Step = 'offer' | 'stage' | 'install' | 'reload' | 'rollover';

interface Change {
  readonly exchange: KeyExchange;
  readonly done: Done;
}

interface Vote {
  readonly publicKey: string;
  readonly errors: readonly string[];
}

const UNCHANGED = 'Nothing has changed.';
/** What a failure in each step leaves behind. */
const OUTCOMES: Readonly<Record<Step, string>> = {
  offer: UNCHANGED,
  stage: UNCHANGED,
  install:
    'All nodes still use the old key, but their key files may differ. Repeat the command before you restart a node. If a node is missing, copy the key file of this one to all others instead, and run "coterie reload" on every node.',
  reload: 'All nodes have the new key file, and still use the old key. Run "coterie reload" on every node.',
  rollover: 'Run "coterie status" to see whether all nodes have followed.',
};

/**
 * On the node that a program has asked: replaces the key files of all nodes in a two-phase commit, and reloads them.
 */
export class KeyRotation {
  private readonly round: ChangeRound<Change, Step, Vote>;
  private readonly poll: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly reload: ClusterReload,
    private readonly send: (step: KeyStep) => void,
    timers: Timers,
  ) {
    this.round = new ChangeRound(timers, () => this.timedOut());
    this.poll = timers.timer(() => this.checkRollover());
  }

  /** Returns false if the caller has to try again later. */
  begin(done: Done): boolean {
    const { participants, keys } = this.reload;
    if (this.round.change !== undefined || participants === undefined || keys?.underway) return false;
    const { nodes = [], view } = this.cluster;
    const obstacles = [...new Set([...nodes, ...view.members])]
      .filter((node) => !participants.includes(node))
      .map((node) =>
        view.members.includes(node)
          ? `node ${node} runs corosync: copy a new key to every node, and run "coterie reload"`
          : `node ${node} is not in the ring, and would be locked out: start it, or run "coterie cluster remove ${node}"`,
      );
    if (obstacles.length > 0) {
      done([...obstacles, UNCHANGED]);
      return true;
    }
    const exchange = new KeyExchange();
    this.round.begin({ exchange, done });
    this.enter({ step: 'offer', publicKey: exchange.publicKey });
    return true;
  }

  answered(from: NodeId, { round, step, publicKey = '', error }: KeyAnswer): void {
    const { change } = this.round;
    if (change === undefined || step === 'cancel') return;
    if (this.round.record(round, step, from, { publicKey, errors: error ? [error] : [] }) !== 'complete')
      return;
    const { errors } = this.round;
    if (errors.length > 0) this.end(errors);
    else if (step === 'offer') this.distribute(change);
    else if (step === 'stage') this.enter({ step: 'install' });
    else this.putIntoForce();
  }

  ringChanged(): void {
    const step = this.round.phase;
    if (step !== 'reload' && step !== 'rollover') this.end(['the ring has changed']);
    // The new key would lock out a node that is only cut off.
    else if (step === 'reload') this.reload.abandon();
  }

  private distribute({ exchange }: Change): void {
    const key = randomBytes(KEY_BYTES);
    const sealed: Record<string, string> = {};
    // A node whose public key is malformed gets nothing, and reports that.
    for (const [node, { publicKey }] of this.round.votes)
      sealed[node] = attempt(() => exchange.seal(publicKey, key)) ?? '';
    key.fill(0);
    this.enter({ step: 'stage', sealed });
  }

  private putIntoForce(): void {
    this.round.enter('reload');
    this.reload.begin((error, nodes) => {
      if (error === CsError.OK) {
        this.round.enter('rollover');
        return this.poll.start(POLL_MS);
      }
      const errors = nodes.flatMap(({ node, errors }) => errors.map((line) => `node ${node}: ${line}`));
      this.end(errors.length > 0 ? errors : ['the reload was interrupted']);
    });
  }

  private enter(message: Omit<KeyStep, 'round'> & { readonly step: Step }): void {
    this.round.enter(message.step, { nodes: this.cluster.view.members, timeoutMs: STEP_TIMEOUT_MS });
    this.send({ ...message, round: this.round.number });
  }

  private timedOut(): void {
    this.end(this.round.missing.map((node) => `node ${node} does not answer`));
  }

  private checkRollover(): void {
    if (this.reload.keys?.underway) return this.poll.start(POLL_MS);
    const { nodes = [], view } = this.cluster;
    const lost = nodes.filter((node) => !view.members.includes(node));
    this.end(lost.map((node) => `node ${node} has left the ring during the rotation`));
  }

  private end(failures: readonly string[]): void {
    const { change, phase, number } = this.round;
    if (change === undefined || phase === undefined) return;
    this.round.end();
    if (phase === 'offer' || phase === 'stage') this.send({ round: number, step: 'cancel' });
    change.done(failures.length > 0 ? [...failures, OUTCOMES[phase]] : []);
  }
}
