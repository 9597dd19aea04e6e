import { empty } from '../codec/scalars.js';
import { CsError } from '../cs-error.js';
import { Delivery, Request, type Engine } from '../plugin/engine.js';
import { AgreedClock } from './agreed-clock.js';
import type { Client } from '../ports/clients.js';
import { Cluster } from '../ports/cluster.js';
import { Config } from '../ports/config.js';
import { Outbox } from '../ports/outbox.js';
import { Clock, Counters, Logger, Random, Timers, type Timer } from '../ports/runtime.js';
import { Sessions, type Session } from '../ports/sessions.js';
import { Stability } from '../ports/stability.js';
import type { StateSynchroniser } from '../replication/durably.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import type { EngineDescription, Injected, SettingValues } from './definition.js';
import { Listeners } from './listeners.js';
import type { Outcome } from './machine.js';
import { Replica } from './replica.js';
import type { Version } from './version.js';
import { EventId, Lines, NO_LINES, NO_STEP, RequestId, Step, StepKind, inBatches } from './wire.js';

/** What every defined engine injects. */
export const PORTS = {
  Cluster,
  Sessions,
  Stability,
  Outbox,
  Config,
  Clock,
  Timers,
  Random,
  Logger,
  Counters,
};
export type Ports = Injected<typeof PORTS>;

/** Milliseconds between two members: the first one says that a timer is due, and the next one only if nothing was heard. */
const TURN = 100;
/** Milliseconds that a node which leaves waits for the snapshot to reach the disks. */
const LAST_SNAPSHOT = 5000;
const LONGEST_TIMER = 2 ** 30;
const LONGEST_ID = 64;

/** Whether the state after a step is safe. Undefined: not known yet. */
interface Verdict {
  safe: boolean | undefined;
  waiting: ((safe: boolean) => void)[] | undefined;
}

/** Connects the state machine of a definition to the ring and to the clients of this node. */
export class DefinedEngine implements Engine {
  readonly sync: StateSynchroniser;
  private readonly cluster: Cluster;
  private readonly replica: Replica;
  private readonly clock: AgreedClock;
  private readonly listeners = new Listeners();
  private readonly alarm: Timer;
  private alarmAt = Infinity;
  /** About the last step. */
  private verdict: Verdict = { safe: true, waiting: undefined };
  /** The last ring to which this node has sent a step. */
  private greeted: RingId | undefined;
  /** This node's settings, until the members have them. `sent`: they are on their way on this ring. */
  private proposal: { readonly text: string; sent?: RingId } | undefined;
  private snapshotStored: (() => void) | undefined;

  constructor(
    private readonly description: EngineDescription,
    private readonly versions: readonly Version[],
    private readonly ports: Ports,
    injected: (version: Version) => object,
  ) {
    this.cluster = ports.Cluster;
    this.clock = new AgreedClock(ports.Clock);
    this.replica = new Replica(versions, ports, injected, (now) => {
      this.verdict = { safe: false, waiting: undefined };
      if (now !== undefined) this.clock.heard(now);
    });
    this.sync = this.replica.sync;
    this.alarm = ports.Timers.timer(() => this.alarmed());
    ports.Sessions.onEnd((ended, only) => this.ended(ended, only));
    ports.Cluster.onQuorum(() => this.greet());
    if (versions.every(({ spec }) => spec.settings === undefined)) return;
    this.proposal = { text: JSON.stringify(ports.Config.section) };
    ports.Config.onReload((section) => {
      this.proposal = { text: JSON.stringify(section) };
      this.greeted = undefined;
      this.greet();
    });
  }

  /** This node's copy, for tests. */
  get state(): object {
    const { machine } = this.replica;
    return machine.version === undefined ? this.agreedVersion.spec.state() : machine.state;
  }

  onSynchronised(): void {
    this.replica.complete = true;
    this.greet();
  }

  onDisconnect(client: Client): void {
    this.listeners.set(client, []);
  }

  /** The next start may have other code, which should find a snapshot and no commands to replay. */
  quiesce(): Promise<void> {
    if (!this.replica.hasSteps || this.refusal !== undefined) return Promise.resolve();
    this.send(StepKind.snapshot);
    return new Promise((resolve) => {
      this.snapshotStored = resolve;
      this.ports.Timers.timer(resolve).start(LAST_SNAPSHOT);
    });
  }

  dump(): unknown {
    const { version, now, callers } = this.replica.machine;
    return { version: version?.number, now, callers: callers.size };
  }

  @Request(RequestId.attach, Lines, { flowControl: true })
  attach(lines: Lines, client: Client): void {
    const refusal =
      lines.text === '' || lines.text.length > LONGEST_ID ? CsError.INVALID_PARAM : this.refusal;
    if (refusal === undefined) this.send(StepKind.attach, lines, client);
    else client.respond(RequestId.attach, refusal);
  }

  @Request(RequestId.calls, Lines, { flowControl: true, oneWay: true })
  calls(lines: Lines, client: Client): void {
    if (this.refusal === undefined) this.send(StepKind.calls, lines, client);
    else refuse(client, lines);
  }

  @Request(RequestId.leave, Lines, { oneWay: true })
  leave(_: Lines, client: Client): void {
    if (this.refusal === undefined) this.send(StepKind.leave, NO_LINES, client);
  }

  @Request(RequestId.query, Lines, { oneWay: true, readOnly: true })
  query({ first, text }: Lines, client: Client): void {
    const { verdict, agreedVersion } = this;
    const { machine } = this.replica;
    const answer = (line: string): void =>
      void client.dispatch(EventId.result, Lines, { first, floor: 0, text: line });
    if (!this.isCurrent || machine.precedes(agreedVersion.number)) return answer('');
    if (verdict.safe === false && machine.version !== undefined) {
      if (this.refusal === undefined) this.send(StepKind.tick);
      return answer('');
    }
    const settings = this.ports.Config.section as SettingValues;
    const line = machine.query(text, this.clock.read(machine.now), agreedVersion, settings);
    if (verdict.safe !== undefined) answer(line);
    else (verdict.waiting ??= []).push((safe) => answer(safe ? line : ''));
  }

  @Request(RequestId.listen, Lines, { oneWay: true, readOnly: true })
  listen({ text }: Lines, client: Client): void {
    const wanted = new Set(text.split('\n'));
    const declared = this.versions.flatMap(({ spec }) => Object.keys(spec.events ?? {}));
    this.listeners.set(
      client,
      declared.filter((name) => wanted.has(name)),
    );
  }

  @Request(RequestId.describe, empty, { readOnly: true })
  describe(_: undefined, client: Client): void {
    client.respond(RequestId.describe, CsError.OK, Lines, {
      ...NO_LINES,
      text: JSON.stringify(this.description),
    });
  }

  @Delivery(0, Step)
  delivered(step: Step, from: NodeId): void {
    const { cluster, replica } = this;
    if (step.session.node !== from || step.kind >= StepKind.ended) return;
    const client = this.ports.Sessions.client(step.session);
    // A step that has waited for the next ring was sent without knowing whether that ring has quorum.
    if (!sameRing(step, cluster.view.ring)) return client && this.answer(client, step, undefined, true);
    const isOwn = from === cluster.nodeId;
    if (isOwn && step.kind === StepKind.settings && step.text === this.proposal?.text)
      this.proposal = undefined;
    const { machine } = replica;
    // After a stop of all nodes the wall clock tells how long that has lasted.
    if (machine.version !== undefined) this.clock.heard(this.clock.read(step.now));
    else this.clock.heard(step.now);
    const { answers, events } = replica.apply(step);
    const verdict: Verdict = (this.verdict = { safe: undefined, waiting: undefined });
    this.ports.Stability.reached((safe) => {
      verdict.safe = safe;
      if (events.length > 0) this.listeners.tell(events, safe);
      if (client !== undefined) this.answer(client, step, answers, safe);
      if (verdict.waiting !== undefined) for (const tell of verdict.waiting.splice(0)) tell(safe);
      if (isOwn && step.kind === StepKind.snapshot) this.snapshotStored?.();
    });
    this.setAlarm();
  }

  private answer(client: Client, step: Step, answers: Outcome['answers'], safe: boolean): void {
    if (step.kind === StepKind.attach) {
      const known = answers === undefined ? CsError.NOT_EXIST : CsError.OK;
      const decided = safe && (answers !== undefined || sameRing(step, this.cluster.view.ring));
      client.respond(RequestId.attach, decided ? known : CsError.TRY_AGAIN);
    } else if (step.kind !== StepKind.calls) return;
    else if (answers === undefined) refuse(client, step);
    else if (!safe) client.dispatch(EventId.again, Lines, NO_LINES);
    else
      inBatches(answers, (text, from) =>
        client.dispatch(EventId.answers, Lines, { first: step.first + from, floor: 0, text }),
      );
  }

  private ended(ended: (session: Session) => boolean, only: Session | undefined): void {
    const { callers } = this.replica.machine;
    for (const session of only === undefined ? callers.sessions.filter(ended) : [only])
      if (callers.of(session) !== undefined)
        this.replica.apply({ ...NO_STEP, kind: StepKind.ended, session });
    this.setAlarm();
  }

  /** True: no other part of the cluster can have a later state. */
  private get isCurrent(): boolean {
    return this.replica.complete && !this.cluster.synchronising && this.cluster.quorate;
  }

  /** Why this node sends no step now. */
  private get refusal(): CsError | undefined {
    if (!this.isCurrent) return CsError.TRY_AGAIN;
    const { disks = 'ok' } = this.sync;
    return disks === 'ok' ? undefined : disks === 'missing' ? CsError.NOT_SUPPORTED : CsError.NO_SPACE;
  }

  private get agreedVersion(): Version {
    return this.versions.findLast(({ number }) => number <= this.cluster.wire) ?? this.versions[0]!;
  }

  /** A new ring has to hear the time, the version and the settings. An engine that nobody has used stays silent. */
  private greet(): void {
    if (this.replica.machine.version === undefined || this.refusal !== undefined) return;
    if (this.greeted === undefined || !sameRing(this.greeted, this.cluster.view.ring))
      this.send(StepKind.tick);
    this.alarmAt = Infinity;
    this.setAlarm();
  }

  private send(kind: number, { first, floor, text }: Lines = NO_LINES, client?: Client): void {
    const { cluster, ports, proposal } = this;
    const { ring } = cluster.view;
    if (proposal !== undefined && (proposal.sent === undefined || !sameRing(proposal.sent, ring))) {
      proposal.sent = ring;
      this.send(StepKind.settings, { ...NO_LINES, text: proposal.text });
    }
    this.greeted = ring;
    ports.Outbox.send(0, Step, {
      sequence: ring.sequence,
      now: this.clock.read(this.replica.machine.now),
      first,
      floor,
      representative: ring.representative,
      kind,
      version: this.agreedVersion.number,
      seed: ports.Random.below(0xffffffff),
      session:
        client === undefined ? { node: cluster.nodeId, life: 0, client: 0 } : ports.Sessions.of(client),
      text,
    });
  }

  private setAlarm(): void {
    const { due, now } = this.replica.machine;
    // More timers may be due at this time than one step runs.
    if (due === this.alarmAt && due > now) return;
    this.alarmAt = due;
    if (due === Infinity) return this.alarm.stop();
    const turn = Math.max(0, this.cluster.view.members.indexOf(this.cluster.nodeId)) * TURN;
    this.alarm.start(Math.min(LONGEST_TIMER, Math.max(1, Math.ceil(due - this.clock.read(now))) + turn));
  }

  private alarmed(): void {
    const { due, now } = this.replica.machine;
    this.alarmAt = Infinity;
    if (this.clock.read(now) < due) return this.setAlarm();
    if (this.refusal === undefined) this.send(StepKind.tick);
    // In case the tick gets lost with its ring.
    this.alarm.start(10 * TURN);
  }
}

function refuse(client: Client, { first, text }: Lines): void {
  client.dispatch(EventId.again, Lines, { first, floor: first + text.split('\n').length, text: '' });
}
