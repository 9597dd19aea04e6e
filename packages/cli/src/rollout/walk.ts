/* The operator's part of a rollout: it takes the nodes through their steps, and back after a failure. */
import { checkPreconditions, type Surveyed } from './preconditions.js';
import {
  changesPlugins,
  isReady,
  messageOf,
  refusal,
  type Change,
  type Direction,
  type Look,
  type Outcome,
} from './protocol.js';
import { engineThatNeeds, readyAmong, shortfallOf } from './quorum-without.js';
import type { Session } from './session.js';

/** Milliseconds in which the others recover from the last restart, and a quorum device casts its vote again. */
const SETTLING = 60_000;
const POLL = 1000;
/** Milliseconds after which the unreadiness of all nodes is more than the synchronisation of a new ring. */
const STANDSTILL = 3000;

export interface Surroundings {
  connect(host: string): Session;
  say(line: string): void;
  sleep(milliseconds: number): Promise<void>;
}

export interface NodeReport {
  readonly host: string;
  readonly node: number | undefined;
  readonly state: 'ready' | 'unready' | 'down' | 'unreachable';
  /** Why the node is not ready. */
  readonly waiting: string | undefined;
  readonly onTrial: boolean;
  /** The version of each plugin that the node runs, apart from those that come with Coterie. */
  readonly plugins: Readonly<Record<string, string>>;
}

export interface Report {
  readonly nodes: readonly NodeReport[];
  /** What has gone wrong, and what was done about it. It is empty after a success. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

interface Node extends Surveyed {
  readonly session: Session;
}

export class Walk {
  private readonly sessions: Session[] = [];
  private readonly nodes: Node[] = [];
  private readonly passed = new Map<Node, Outcome>();
  private readonly unreachable: string[] = [];
  private hasStopped = false;

  constructor(
    private readonly change: Change,
    private readonly surroundings: Surroundings,
  ) {}

  /** @throws CoterieError COTERIE_E_ROLLOUT if it refuses to begin */
  async run(hosts: readonly string[]): Promise<Report> {
    try {
      await this.open(hosts).catch((error: unknown) => {
        const sentences = [...this.unreachable, messageOf(error), 'Nothing has changed'];
        throw refusal(sentences.map(asSentence).join('\n'));
      });
      const problems = await this.forward().catch((error: unknown) => [
        messageOf(error),
        'A node finishes or undoes its step alone. Repeat the command to resume',
      ]);
      return await this.report(problems);
    } finally {
      await Promise.all(this.sessions.map((session) => session.close()));
    }
  }

  /** Logins follow each other, because ssh may ask for a password. */
  private async open(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      const session = this.surroundings.connect(host);
      this.sessions.push(session);
      session.onNote = (note) => this.surroundings.say(`${host} ${note}`);
      session.onStop = (direction) => this.objection(session, direction);
      try {
        const survey = await session.ask('survey', this.change);
        this.nodes.push({ host, session, survey, look: await session.ask('look') });
      } catch (error) {
        if (!session.isUnreachable) throw error;
        this.unreachable.push(messageOf(error));
      }
    }
    checkPreconditions(this.nodes, this.change);
  }

  private async forward(): Promise<string[]> {
    const hasNewCode = ({ look, survey }: Node): boolean => look.isOnTrial || survey.isCurrent;
    const bugs = this.nodes.flatMap((node) => (hasNewCode(node) ? [] : (node.look.view?.bugs ?? [])));
    for (const node of this.nodes.toSorted((a, b) => this.rank(a) - this.rank(b))) {
      const { host, session, survey, look } = node;
      if (survey.isCurrent && !look.isOnTrial) {
        this.surroundings.say(`${host} runs these plugins already`);
        continue;
      }
      // The node asks again after its installation.
      const objection = await this.objection(session, 'forward', false);
      if (objection !== undefined) return [`${host} keeps running, because ${objection}`];
      const engines = this.nodes
        .filter((other) => other !== node)
        .flatMap((other) => [...other.survey.engines, ...(this.passed.get(other)?.added ?? [])]);
      const outcome = await session.ask('step', { bugs, engines });
      if (outcome.failure !== undefined) return this.back(node, outcome, engines);
      if (outcome.obstacle !== undefined) return [`${host} keeps running, because ${outcome.obstacle}`];
      this.hasStopped = true;
      this.passed.set(node, outcome);
      this.surroundings.say(`${host} has passed`);
    }
    return [];
  }

  /** A node that an engine needs comes last, because the steps of the others may give that engine further voters. */
  private rank({ look }: Node): number {
    const { view, pid, isOnTrial } = look;
    const others = readyAmong(this.nodes.map((node) => node.look).filter((other) => other !== look));
    const isNeeded = view !== undefined && engineThatNeeds(view, others, isOnTrial) !== undefined;
    // An unready node may be waiting for a blocked one.
    const ranks = [isOnTrial, pid === undefined, view?.blocked !== undefined, !isReady(look), true];
    return ranks.indexOf(true) + (isNeeded ? ranks.length : 0);
  }

  /** @param elsewhere the engines of the other nodes */
  private async back(failed: Node, outcome: Outcome, elsewhere: readonly string[]): Promise<string[]> {
    const problems = [`${failed.host} has failed: ${outcome.failure}`];
    if (!changesPlugins(this.change) && !failed.look.isOnTrial) return problems;
    if (outcome.isUntried && this.passed.size === 0) return [...problems, 'No node has restarted'];
    const restored: string[] = [];
    const record = ({ host }: Node, obstacle: string | undefined): boolean => {
      if (obstacle === undefined) restored.push(host);
      else problems.push(`Going back has stopped at ${host}: ${obstacle}`);
      return obstacle === undefined;
    };
    // A new engine may hold acknowledged writes, and its nodes do not become ready without it.
    const spread = new Set([
      ...outcome.added.filter((name) => elsewhere.includes(name)),
      ...[...this.passed.values()].flatMap(({ added }) => added),
    ]);
    const earlier = [...this.passed.keys()].filter(
      (node) => changesPlugins(this.change) || node.look.isOnTrial,
    );
    if (record(failed, outcome.obstacle) && spread.size === 0)
      for (const node of earlier.reverse())
        if (!record(node, await node.session.ask('undo').catch(messageOf))) break;
    if (restored.length > 0)
      problems.push(
        `The earlier plugins are back on ${restored.join(', ')}. Rows that the new code has written are not rolled back`,
      );
    if (spread.size > 0)
      problems.push(
        `The other nodes keep their plugins, because the new engine ${[...spread].join(', ')} may hold acknowledged writes. Roll out a corrected version. To give the engine up, add it to quorum.retired_engines, and run "coterie rollout --remove PACKAGE"`,
      );
    return problems;
  }

  /**
   * Asks all nodes, and returns why this one must not stop.
   * @param isImminent false if the node has yet to install the plugins
   */
  private async objection(
    session: Session,
    direction: Direction,
    isImminent = true,
  ): Promise<string | undefined> {
    const index = this.nodes.findIndex((node) => node.session === session);
    const surveyed = this.nodes[index]!.look;
    const isOnTrial = direction === 'back' || surveyed.isOnTrial;
    for (let waited = 0, servedAt = 0; ; waited += POLL) {
      const looks = await Promise.all(this.nodes.map((node) => lookAt(node.session)));
      const own = looks[index];
      const others = looks.filter((look) => look !== own).filter((look) => look !== undefined);
      if (looks.some((look) => look === undefined || isReady(look))) servedAt = waited;
      // With `two_node`, a version that fails on one node can stop both, and only its removal helps.
      const isOnlyWayOut = direction === 'back' && waited - servedAt >= STANDSTILL;
      const isFree = this.change.force || (own !== undefined && own.pid === undefined) || isOnlyWayOut;
      const shortfall = isFree ? undefined : shortfallOf(others, own?.view ?? surveyed.view, isOnTrial);
      this.hasStopped ||= shortfall === undefined && isImminent;
      if (shortfall === undefined) return undefined;
      if ((!this.hasStopped && direction === 'forward') || waited >= SETTLING)
        return `${shortfall}. Bring the other nodes back, or accept the interruption with --force`;
      if (waited === 5 * POLL) this.surroundings.say(`${session.host} waits, because ${shortfall}`);
      await this.surroundings.sleep(POLL);
    }
  }

  private async report(failures: readonly string[]): Promise<Report> {
    const lookAtAll = (): Promise<(Look | undefined)[]> => Promise.all(this.sessions.map(lookAt));
    let looks = await lookAtAll();
    const isSettling = (look: Look | undefined): boolean => look?.pid !== undefined && !isReady(look);
    // The last restart has formed a new ring, on which the others synchronise.
    for (let waited = 0; this.hasStopped && waited < 10 * POLL && looks.some(isSettling); waited += POLL) {
      await this.surroundings.sleep(POLL);
      looks = await lookAtAll();
    }
    const nodes = this.sessions.map(({ host }, index) => reportOn(host, looks[index]));
    const problems = [...failures, ...this.unreachable.map((reason) => `Skipped ${reason}`)];
    if (problems.length === 0) {
      const absent = new Set(looks.flatMap((look) => look?.view?.absent ?? []));
      for (const { host, state } of nodes) if (state !== 'ready') problems.push(`${host} is ${state}`);
      for (const id of absent)
        if (!nodes.some(({ node }) => node === id))
          problems.push(`Skipped node ${id}, which is not in the ring. Repeat the command with its host`);
    }
    const locks = new Set([...this.passed.values()].flatMap(({ lock }) => lock ?? []));
    const warnings = this.newProblemsIn(looks);
    if (failures.length === 0 && locks.size > 1)
      warnings.push(
        'The lock files of the nodes differ, so a dependency may have different versions on them.',
      );
    return { nodes, problems: problems.map(asSentence), warnings };
  }

  /** These fail no node, because some are intended, such as the older duplicates of a new unique index. */
  private newProblemsIn(looks: readonly (Look | undefined)[]): string[] {
    const known = new Set(this.nodes.flatMap(({ look }) => Object.keys(look.view?.problems ?? {})));
    const present = new Map(looks.flatMap((look) => Object.entries(look?.view?.problems ?? {})));
    return [...present].flatMap(([kind, what]) =>
      known.has(kind) ? [] : `"coterie status" reports a new problem: ${what}`,
    );
  }
}

function lookAt(session: Session): Promise<Look | undefined> {
  return session.ask('look').catch(() => undefined);
}

function reportOn(host: string, look: Look | undefined): NodeReport {
  const { node, waiting, plugins = {} } = look?.view ?? {};
  const state =
    look === undefined
      ? 'unreachable'
      : look.pid === undefined
        ? 'down'
        : isReady(look)
          ? 'ready'
          : 'unready';
  return { host, node, state, waiting, onTrial: look?.isOnTrial ?? false, plugins };
}

function asSentence(text: string): string {
  return `${text.replace(/\.$/, '')}.`;
}
