import { randomBytes } from 'node:crypto';
import { type Clock, type Logger, MAX_NODES, type Member, type NodeId } from '@coterie/sdk';
import { endText, type Greeting, type Holder, MAX_PEERS, sameEnd } from './greeting.js';
import { Standby } from './standby.js';

/** The interval between two rounds of greetings. */
export const ROUND_MS = 200;
/** The rounds between two challenges, and between two greetings to a member that is up. */
const SLOW_ROUNDS = 5;
/** The rounds for which an address from another member's greeting is tried. */
const HINT_ROUNDS = 10;
/**
 * The rounds for which a learned address may be silent. Then the nodelist's address applies again, as a node that sends
 * no greetings needs.
 */
const SILENT_ROUNDS = 15;
/** The rounds for which it is still greeted after that: an hour. */
const LOST_ROUNDS = 18_000;
/** The maximum number of answers in a round, because replayed greetings get answers too. */
const MAX_ANSWERS = 256;
/** Ages that differ by less count as equal, because the two sides measure them at different times. */
const AGE_TOLERANCE_MS = 500;

/** The first link of the transport, as the introductions see it. */
export interface IntroductionOwner {
  /** Returns undefined if the link is not open. */
  self(): Holder | undefined;
  /** The members with a known address. */
  paths(): readonly (Holder & { readonly up: boolean })[];
  send(to: Holder, greeting: Greeting): void;
  /** Called when the result of {@link Introductions.apply} has changed. */
  changed(): void;
}

/**
 * Learns members that the nodelist lacks, and new addresses of those that it has, from their sealed greetings. An
 * address is accepted when its process has returned a fresh challenge, and only while no other process with that id
 * answers pings.
 */
export class Introductions {
  private readonly learned = new Map<NodeId, { readonly holder: Holder; silent: number }>();
  /** Addresses to try, with the rounds that are left. */
  private readonly hints = new Map<string, { readonly holder: Holder; left: number }>();
  /** The members that have answered a greeting. Other daemons get none while they are up. */
  private readonly speakers = new Set<NodeId>();
  private readonly standby: Standby;
  private readonly life = word();
  private challenges = [word(), word()] as const;
  private born: number;
  private rounds = 0;
  private answers = 0;
  private turn = 0;

  constructor(
    private readonly ownId: NodeId,
    private readonly cluster: number,
    private readonly owner: IntroductionOwner,
    private readonly log: Logger,
    private readonly clock: Clock,
  ) {
    this.standby = new Standby(ownId, log, () => owner.changed());
    this.born = clock.now();
  }

  /**
   * The members to connect to.
   * @param listed the nodelist without this node @param link the number of the first link
   */
  apply(listed: readonly Member[], link: number): Member[] {
    const members = new Map(listed.map((member) => [member.nodeId, member]));
    for (const { holder } of this.learned.values()) {
      const { nodeId, address, port } = holder;
      const others = members.get(nodeId)?.links?.filter((end) => end.link !== link) ?? [];
      members.set(nodeId, { ...holder, links: [{ link, address, port }, ...others] });
    }
    return [...members.values()].filter(({ nodeId }) => this.standby.admits(nodeId));
  }

  /** Call it every {@link ROUND_MS} milliseconds. */
  round(): void {
    const slow = ++this.rounds % SLOW_ROUNDS === 0;
    if (slow) this.challenges = [word(), this.challenges[0]];
    this.answers = 0;
    // A process that has been replaced must not displace its successor.
    if (this.standby.waiting) this.born = this.clock.now();
    const up = new Set(this.owner.paths().flatMap((path) => (path.up ? [path.nodeId] : [])));
    this.standby.round((nodeId) => up.has(nodeId));
    this.forgetSilent(up);
    const targets = [
      ...this.owner.paths().filter((path) => !path.up || (slow && this.speakers.has(path.nodeId))),
      ...[...this.hints.values()].flatMap(({ holder, left }) => (slow || left <= HINT_ROUNDS ? holder : [])),
      ...this.standby.watched,
    ];
    for (const [end, hint] of this.hints)
      if (--hint.left === 0 || up.has(hint.holder.nodeId)) this.hints.delete(end);
    for (const target of new Map(targets.map((one) => [endText(one), one])).values())
      this.greet(target, 1, '');
  }

  received(greeting: Greeting): void {
    if (greeting.cluster !== this.cluster || greeting.life === this.life) return;
    if (this.challenges.includes(greeting.echo)) this.accept(greeting);
    if (greeting.step < 3 && this.answers++ < MAX_ANSWERS)
      this.greet(greeting, greeting.step + 1, greeting.challenge);
  }

  private accept(greeting: Greeting): void {
    const self = this.owner.self();
    if (self === undefined || greeting.waiting) return;
    const { nodeId, address, port, peers } = greeting;
    const sender: Holder = { nodeId, address, port };
    if (this.isOlder(greeting)) {
      const twin = [sender, ...peers].find((one) => one.nodeId === this.ownId && !sameEnd(one, self));
      this.standby.answered(sender, twin);
    }
    const paths = new Map(this.owner.paths().map((path) => [path.nodeId, path]));
    for (const peer of peers) {
      if (paths.get(peer.nodeId)?.up || sameEnd(peer, self) || this.hints.size >= MAX_NODES) continue;
      this.hints.set(endText(peer), { holder: peer, left: HINT_ROUNDS });
    }
    if (nodeId === this.ownId || !this.standby.admits(nodeId)) return;
    this.speakers.add(nodeId);
    const path = paths.get(nodeId);
    if (path === undefined ? paths.size < MAX_NODES - 1 : this.mayReplace(path, sender)) this.learn(sender);
  }

  private mayReplace(path: Holder & { readonly up: boolean }, by: Holder): boolean {
    // A newly learned address gets time to come up. Otherwise two processes would keep replacing each other.
    const isNew = (this.learned.get(path.nodeId)?.silent ?? Infinity) < 2;
    return !path.up && !isNew && !sameEnd(path, by);
  }

  private learn(holder: Holder): void {
    this.learned.set(holder.nodeId, { holder, silent: 0 });
    this.log.info(`Node ${holder.nodeId} has announced itself at ${endText(holder)}`);
    this.owner.changed();
  }

  private forgetSilent(up: ReadonlySet<NodeId>): void {
    const before = this.learned.size;
    for (const [nodeId, entry] of this.learned) {
      entry.silent = up.has(nodeId) ? 0 : entry.silent + 1;
      if (entry.silent <= SILENT_ROUNDS) continue;
      this.learned.delete(nodeId);
      // The peer may only be partitioned. If both forgot each other, neither would greet when the network heals.
      if (this.hints.size < MAX_NODES)
        this.hints.set(endText(entry.holder), { holder: entry.holder, left: LOST_ROUNDS });
    }
    if (this.learned.size < before) this.owner.changed();
  }

  private isOlder({ age, life }: Greeting): boolean {
    const difference = age - this.age;
    return Math.abs(difference) < AGE_TOLERANCE_MS && !this.standby.waiting
      ? life < this.life
      : difference > 0;
  }

  private get age(): number {
    return Math.round(this.clock.now() - this.born);
  }

  private greet(to: Holder, step: number, echo: string): void {
    const self = this.owner.self();
    if (self === undefined) return;
    const up = this.owner.paths().filter((path) => path.up);
    const first = this.turn++ % (up.length || 1);
    // The receiver must learn who has its own id. The other peers are listed in rotation.
    const peers = [...up.slice(first), ...up.slice(0, first)]
      .sort((a, b) => Number(b.nodeId === to.nodeId) - Number(a.nodeId === to.nodeId))
      .slice(0, MAX_PEERS);
    const { cluster, life, age, challenges, standby } = this;
    const about = { cluster, life, age, waiting: standby.waiting, peers };
    this.owner.send(to, { ...self, ...about, step, challenge: challenges[0], echo });
  }
}

function word(): string {
  return randomBytes(9).toString('base64url');
}
