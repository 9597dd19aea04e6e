/* The decisions of one node during a rollout. They need no connection once the daemon has been stopped. */
import {
  changesPlugins,
  isReady,
  messageOf,
  type Background,
  type Change,
  type Direction,
  type Look,
  type Outcome,
  type Requests,
  type Survey,
} from './protocol.js';
import { engineThatNeeds } from './quorum-without.js';

/** Milliseconds for which one process has to be ready. */
const SOAK = 10_000;
/** A starting engine checks the rows again that earlier code has found to be unfit. That takes less than this time. */
const RECHECK = 3000;
const POLL = 1000;
/** Milliseconds after which the node says what it is waiting for. */
const SILENCE = 5000;

/** The mark of a node whose plugins have yet to pass. It describes the node as it was before. */
export interface Trial {
  readonly engines: readonly string[];
  readonly stateFiles: readonly string[];
}

export interface Machine {
  readonly conf: string;
  now(): number;
  sleep(milliseconds: number): Promise<void>;
  /** Receives the change, which `install` carries out. */
  survey(change: Change): Promise<Survey>;
  look(): Promise<Look>;
  engines(): Promise<readonly string[]>;
  stateFiles(): readonly string[];
  lockDigest(): string;
  trial(): Trial | undefined;
  mark(trial: Trial | undefined): void;
  keep(): void;
  install(): Promise<void>;
  restore(): void;
  setAside(stateFiles: readonly string[]): void;
  /** @throws Error if the daemon must not be stopped, whatever the votes say */
  checkSupervision(): void;
  /** Stops the daemon, calls `change`, and starts the daemon. */
  cycle(change: () => void): Promise<void>;
  /** Why the daemon has exited, if the machine can tell. */
  lastError(): Promise<string | undefined>;
}

export interface Operator {
  say(note: string): void;
  /** Resolves with an empty text for yes, with the reason for no, and with undefined if the connection is lost. */
  mayStop(direction: Direction): Promise<string | undefined>;
}

export class Step implements Requests {
  private change!: Change;
  /** The mark of the step that has passed in this session. */
  private passed: Trial | undefined;

  constructor(
    private readonly machine: Machine,
    private readonly operator: Operator,
  ) {}

  survey(change: Change): Promise<Survey> {
    this.change = change;
    this.machine.checkSupervision();
    return this.machine.survey(change);
  }

  look(): Promise<Look> {
    return this.machine.look();
  }

  async step(background: Background): Promise<Outcome> {
    const { machine } = this;
    const earlier = machine.trial();
    if (earlier === undefined && !changesPlugins(this.change)) return this.restart(background);
    const { pid } = await machine.look();
    const trial = earlier ?? { engines: await machine.engines(), stateFiles: machine.stateFiles() };
    let failure: string | undefined;
    try {
      if (earlier === undefined) machine.keep();
      machine.mark(trial);
      await machine.install();
    } catch (error) {
      failure = messageOf(error);
    }
    const objection = failure === undefined ? await this.objection('forward') : undefined;
    // A daemon that has restarted by itself may have loaded the new plugins.
    const { pid: later, isOnTrial } = await machine.look();
    const runsEarlierCode = earlier === undefined && (later === pid || !isOnTrial);
    if ((failure ?? objection) !== undefined && runsEarlierCode) {
      if (isOnTrial) machine.restore();
      machine.mark(undefined);
      return { failure, obstacle: objection, isUntried: true, added: [] };
    }
    if (objection !== undefined) return { obstacle: objection, added: [] };
    const added = (await machine.engines()).filter((name) => !trial.engines.includes(name));
    failure ??= await this.cycle(() => {}, background);
    if (failure === undefined) {
      machine.mark(undefined);
      this.passed = trial;
      return { added, lock: machine.lockDigest() };
    }
    this.operator.say(`has failed: ${failure}`);
    const onlyHere = added.filter((name) => !background.engines.includes(name));
    return {
      failure,
      added,
      obstacle: (await this.objectionOf(added)) ?? (await this.goBack(trial, onlyHere)),
    };
  }

  undo(): Promise<string | undefined> {
    return this.goBack(this.passed!, []);
  }

  private async restart(background: Background): Promise<Outcome> {
    const obstacle = await this.objection('forward');
    if (obstacle !== undefined) return { obstacle, added: [] };
    const failure = await this.cycle(() => {}, background);
    const advice = `A restart undoes no configuration. If "coterie config apply" has changed it, the earlier one is in ${this.machine.conf}.previous`;
    return { failure: failure && `${failure.replace(/\.$/, '')}. ${advice}`, added: [] };
  }

  /** @param engines new engines whose files would keep the earlier plugins from becoming ready */
  private async goBack(trial: Trial, engines: readonly string[]): Promise<string | undefined> {
    const { machine } = this;
    const objection = await this.objection('back');
    if (objection !== undefined) return objection;
    this.operator.say('goes back to its earlier plugins');
    machine.mark(trial);
    const stems = engines.map((name) => name.replaceAll(/[^\w-]/g, '_'));
    const isNew = (file: string): boolean =>
      stems.includes(/^(.+)_\d+\./.exec(file)?.[1] ?? '') && !trial.stateFiles.includes(file);
    return this.cycle(() => {
      machine.setAside(machine.stateFiles().filter(isNew));
      machine.restore();
      machine.mark(undefined);
    });
  }

  /** With any kind of quorum, an engine with two voters stops for as long as one of them is in the ring without it. */
  private async objectionOf(added: readonly string[]): Promise<string | undefined> {
    const look = await this.machine.look();
    if (this.change.force || !isReady(look)) return undefined;
    const { voters, node } = look.view!;
    const name = added.find((each) => voters[each]?.length === 2 && voters[each].includes(node));
    return name && `the engine ${name} has only two voters, and would stop on both`;
  }

  private async objection(direction: Direction): Promise<string | undefined> {
    try {
      this.machine.checkSupervision();
    } catch (error) {
      return messageOf(error);
    }
    if ((await this.machine.look()).pid === undefined) return undefined;
    const answer = await this.operator.mayStop(direction);
    if (answer !== undefined) return answer === '' ? undefined : answer;
    if (direction === 'forward') return 'the connection was lost before the restart';
    // Alone, the node knows the votes of the others, but not whether they are ready.
    const { view } = await this.machine.look();
    if (this.change.force || typeof view?.votes !== 'object') return undefined;
    const { own, total, needed } = view.votes;
    if (total >= needed && total - own < needed) return 'the cluster would lose quorum without it';
    const others = view.members.filter((node) => node !== view.node).map((node) => ({ ...view, node }));
    return engineThatNeeds(view, others, true);
  }

  /**
   * Restarts the daemon, and returns why it has failed.
   * @param background undefined on the way back, where only readiness counts
   */
  private async cycle(change: () => void, background?: Background): Promise<string | undefined> {
    const { machine, operator } = this;
    const deadline = machine.now() + this.change.timeout;
    const withLog = async (what: string): Promise<string> => {
      const error = await machine.lastError();
      return error === undefined ? what : `${what}\nIts log says: ${error}`;
    };
    operator.say('restarts');
    try {
      await machine.cycle(change);
    } catch (error) {
      return withLog(messageOf(error));
    }
    let pid: number | undefined;
    let readySince: number | undefined;
    let blockedSince: number | undefined;
    let said = { at: machine.now(), waiting: '' };
    for (; ; await machine.sleep(POLL)) {
      const look = await machine.look();
      const now = machine.now();
      // systemd hides a crash by starting another process.
      if (look.pid === undefined || look.pid !== (pid ??= look.pid)) return withLog('the daemon has exited');
      const { bugs = [], blocked, waiting = 'the daemon does not answer' } = look.view ?? {};
      const bug = background && bugs.find((each) => !background.bugs.includes(each));
      if (bug !== undefined) return bug;
      blockedSince = blocked === undefined ? undefined : (blockedSince ?? now);
      if (now - (blockedSince ?? now) >= RECHECK) return blocked;
      readySince = isReady(look) ? (readySince ?? now) : undefined;
      if (readySince !== undefined) {
        if (background === undefined || now - readySince >= SOAK) return undefined;
      } else if (now >= deadline) return `it is not ready after ${this.change.timeout / 1000} s: ${waiting}`;
      else if (waiting !== said.waiting && now - said.at >= SILENCE) {
        operator.say(`is not ready yet: ${waiting}`);
        said = { at: now, waiting };
      }
    }
  }
}
