import { randomBytes } from 'node:crypto';
import { CsError, attempt, type Cluster, type NodeId, type Timer, type Timers } from '@coterie/sdk';
import type { ClusterReload } from './cluster-reload.js';
import { KeyExchange } from './key-exchange.js';
import type { KeyAnswer, KeyStep } from './reload-wire.js';

/** Bytes, as corosync-keygen makes them. */
const KEY_SIZE = 256;
/** Milliseconds for each step, and between two looks at the rollover. */
const STEP_TIMEOUT_MS = 15_000;
const POLL_MS = 50;

/** Gets why the rotation has failed, a line each. Empty: all nodes use the new key. */
type Done = (failures: readonly string[]) => void;

interface Round {
  readonly number: number;
  readonly exchange: KeyExchange;
  readonly done: Done;
  readonly answers: Map<NodeId, KeyAnswer>;
  step: 'offer' | 'stage' | 'install' | 'reload' | 'rollover';
}

const UNCHANGED = 'Nothing has changed.';
/** What a failure in each step leaves behind. */
const OUTCOMES: Readonly<Record<Round['step'], string>> = {
  offer: UNCHANGED,
  stage: UNCHANGED,
  install:
    'All nodes still use the old key, but their key files may differ. Repeat the command before you restart a node.',
  reload: 'All nodes have the new key file, and still use the old key. Run "coterie reload".',
  rollover: 'Run "coterie status" to see whether all nodes have followed.',
};

/** On the node that a program has asked: replaces the key files of all nodes in a two-phase commit, and reloads them. */
export class KeyRotation {
  private round: Round | undefined;
  private rounds = 0;
  private readonly timer: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly reload: ClusterReload,
    private readonly send: (step: KeyStep) => void,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.timedOut());
  }

  /** False: try again later. */
  begin(done: Done): boolean {
    const { participants, keys } = this.reload;
    if (this.round !== undefined || participants === undefined || keys?.underway) return false;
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
    this.round = { number: ++this.rounds, exchange, done, answers: new Map(), step: 'offer' };
    this.enter(this.round, { step: 'offer', publicKey: exchange.publicKey });
    return true;
  }

  answered(from: NodeId, answer: KeyAnswer): void {
    const { round } = this;
    if (round?.number !== answer.round || round.step !== answer.step) return;
    round.answers.set(from, answer);
    if (this.silent(round).length > 0) return;
    const errors = [...round.answers].flatMap(([node, { error }]) => (error ? `node ${node}: ${error}` : []));
    if (errors.length > 0) this.end(errors.sort());
    else if (round.step === 'offer') this.distribute(round);
    else if (round.step === 'stage') this.enter(round, { step: 'install' });
    else this.putIntoForce(round);
  }

  ringChanged(): void {
    const step = this.round?.step;
    if (step !== 'reload' && step !== 'rollover') this.end(['the ring has changed']);
  }

  private distribute(round: Round): void {
    const key = randomBytes(KEY_SIZE);
    const sealed: Record<string, string> = {};
    // A node whose public key is malformed gets nothing, and reports that.
    for (const [node, { publicKey = '' }] of round.answers)
      sealed[node] = attempt(() => round.exchange.seal(publicKey, key)) ?? '';
    key.fill(0);
    this.enter(round, { step: 'stage', sealed });
  }

  private putIntoForce(round: Round): void {
    round.step = 'reload';
    this.timer.stop();
    this.reload.begin((error, nodes) => {
      if (error === CsError.OK) {
        round.step = 'rollover';
        return this.timer.start(POLL_MS);
      }
      const errors = nodes.flatMap(({ node, errors }) => errors.map((line) => `node ${node}: ${line}`));
      this.end(errors.length > 0 ? errors : ['the reload was interrupted']);
    });
  }

  private enter(round: Round, message: Omit<KeyStep, 'round'> & Pick<Round, 'step'>): void {
    round.step = message.step;
    round.answers.clear();
    this.timer.start(STEP_TIMEOUT_MS);
    this.send({ ...message, round: round.number });
  }

  private timedOut(): void {
    const { round } = this;
    if (round === undefined) return;
    if (round.step !== 'rollover') {
      const hint = round.step === 'offer' ? ': if it runs an earlier release, upgrade it' : '';
      return this.end(this.silent(round).map((node) => `node ${node} does not answer${hint}`));
    }
    if (this.reload.keys?.underway) return this.timer.start(POLL_MS);
    const { nodes = [], view } = this.cluster;
    const lost = nodes.filter((node) => !view.members.includes(node));
    this.end(lost.map((node) => `node ${node} has left the ring during the rotation`));
  }

  private silent({ answers }: Round): NodeId[] {
    return this.cluster.view.members.filter((node) => !answers.has(node));
  }

  private end(failures: readonly string[]): void {
    const { round } = this;
    if (round === undefined) return;
    this.round = undefined;
    this.timer.stop();
    if (round.step === 'offer' || round.step === 'stage') this.send({ round: round.number, step: 'cancel' });
    round.done(failures.length > 0 ? [...failures, OUTCOMES[round.step]] : []);
  }
}
