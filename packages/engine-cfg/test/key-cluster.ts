import { type KeyChange, type Logger, type NodeId, type Timers } from '@coterie/sdk';
import { KeyRollover, Phase } from '../dist/key-rollover.js';

const RELOAD = 0;

interface Message {
  readonly from: NodeId;
  /** A phase or {@link RELOAD}. */
  readonly what: number;
}

/** A member that seals its packets, with the key for sending and those for reading. */
abstract class Member {
  sends = 'old';
  readonly reads = new Set(['old']);
  /** The key in its file. */
  file = 'old';
  ring!: Ring;
  /** The number of messages of the ring that were delivered to it. */
  at = 0;
  /** The messages that wait for the token. */
  readonly outbox: Message[] = [];

  constructor(readonly id: NodeId) {}

  abstract deliver(message: Message): void;

  protected say(what: number): void {
    this.outbox.push({ from: this.id, what });
  }
}

/** The members of a ring, and its messages in order. */
interface Ring {
  readonly members: readonly Member[];
  readonly log: Message[];
  settled: boolean;
}

/** A corosync node, modelled on exec/cfg.c and totemknet_crypto_reconfigure_phase. */
export class CorosyncMember extends Member {
  deliver({ from, what }: Message): void {
    if (what === RELOAD && this.file !== this.sends) {
      this.reads.add(this.file);
      this.say(Phase.understands);
    }
    if (from !== this.id) return;
    if (what === Phase.understands) {
      this.sends = this.file;
      this.say(Phase.uses);
    }
    if (what === Phase.uses) {
      this.reads.clear();
      this.reads.add(this.sends);
    }
  }
}

export class CoterieMember extends Member {
  readonly rollover: KeyRollover;
  /** The files that are being read. */
  reading = 0;
  readonly warnings: string[] = [];
  /** Whether the transport has room for this key beside the one in use. */
  private next = 'old';
  private readonly timers: { run: () => void; on: boolean; after: number }[] = [];

  constructor(id: NodeId) {
    super(id);
    const change = {
      isPending: () => this.next !== this.sends,
      use: () => void (this.sends = this.next),
      finish: () => {
        this.reads.clear();
        this.reads.add(this.sends);
      },
    };
    const keyChange: KeyChange = {
      ...change,
      get pending() {
        return change.isPending();
      },
    };
    const timers: Timers = {
      timer: (run) => {
        const timer = { run, on: false, after: 0 };
        this.timers.push(timer);
        return {
          start: (after) => void Object.assign(timer, { on: true, after }),
          stop: () => void (timer.on = false),
          get running() {
            return timer.on;
          },
        };
      },
    };
    const ids = (members: readonly Member[]) => members.map((member) => member.id);
    const ring = {
      nodeId: id,
      members: () => ids(this.ring.members),
      waitingMembers: () =>
        this.ring.settled
          ? ids(this.ring.members.filter((each) => each instanceof CoterieMember))
          : undefined,
      encrypts: () => true,
      report: (phase: number) => this.say(phase),
      readAgain: () => void this.reading++,
    };
    const log = { warn: (text: string) => this.warnings.push(text), info: () => undefined };
    this.rollover = new KeyRollover(keyChange, ring, timers, log as unknown as Logger);
  }

  deliver({ from, what }: Message): void {
    if (what !== RELOAD) return this.rollover.receive(what, from);
    this.rollover.reloading();
    this.reading++;
  }

  /** Ends the oldest reading of a file. */
  read(): void {
    if (this.reading === 0) return;
    this.reading--;
    this.next = this.file;
    this.reads.add(this.file);
    this.rollover.reloaded();
  }

  /** Runs a turn of the event loop. */
  turn(): void {
    this.expire(0);
  }

  /** Makes the timers expire, or moves the clock on by so many milliseconds. */
  expire(milliseconds = Infinity): void {
    for (const timer of this.timers) {
      if (!timer.on || timer.after > milliseconds) continue;
      timer.on = false;
      timer.run();
    }
  }
}

/** Nodes in rings that deliver messages in order, at each node's own pace. A ring changes only when the test says so. */
export class KeyCluster {
  constructor(readonly members: readonly Member[]) {
    this.form(members);
  }

  /** Writes a new key to the files of these nodes, by default all. */
  newKey(members = this.members, key = 'new'): void {
    for (const member of members) member.file = key;
  }

  /** A node tells all members of its ring to read their files. */
  reload(by: Member): void {
    by.outbox.push({ from: by.id, what: RELOAD });
  }

  /** The token takes the messages of a member. */
  token(member: Member): void {
    member.ring.log.push(...member.outbox.splice(0));
  }

  deliver(member: Member): void {
    this.next(member);
    if (member instanceof CoterieMember) member.turn();
  }

  /** Runs all steps that are possible without a timer. */
  settle(): void {
    for (const { ring } of this.members) this.synchronised(ring);
    for (let busy = true; busy;) {
      busy = false;
      for (const member of this.members) {
        if (member.outbox.length > 0 || member.at < member.ring.log.length) busy = true;
        this.token(member);
        this.deliver(member);
        if (member instanceof CoterieMember && member.reading > 0) {
          busy = true;
          member.read();
        }
      }
    }
  }

  /**
   * Forms a ring of these members, and another one of those that they leave. Members that stay together have the same messages.
   * @param heard how many of the undelivered messages the members of `side` still get, and the others do not
   */
  change(side: readonly Member[], heard: number): void {
    const rings = new Set(side.map(({ ring }) => ring));
    const others = [...rings].flatMap(({ members }) => members.filter((member) => !side.includes(member)));
    for (const ring of rings) {
      const delivered = Math.max(...ring.members.map(({ at }) => at));
      for (const member of ring.members) {
        const end = side.includes(member) ? delivered + heard : delivered;
        while (member.at < Math.min(end, ring.log.length)) this.next(member);
      }
    }
    if (others.length > 0) this.form(others);
    this.form(side);
  }

  synchronised(ring: Ring): void {
    if (ring.settled) return;
    ring.settled = true;
    for (const member of ring.members) if (member instanceof CoterieMember) member.rollover.proceed();
  }

  /** Two members of a ring of which one cannot read the packets of the other. */
  deaf(): string | undefined {
    for (const one of this.members)
      for (const other of one.ring.members)
        if (!other.reads.has(one.sends)) return `${other.id} cannot read ${one.id}`;
    return undefined;
  }

  /** Whether all changes of keys are finished and all reports delivered. The first phase of a reload makes sure of that. */
  get idle(): boolean {
    return this.members.every(
      (member) =>
        member instanceof CoterieMember &&
        member.reading + member.outbox.length === 0 &&
        !member.rollover.underway,
    );
  }

  /** Whether all members can read each other's packets. */
  understand(members: readonly Member[]): boolean {
    return members.every((one) => members.every((other) => other.reads.has(one.sends)));
  }

  private next(member: Member): void {
    const message = member.ring.log[member.at];
    if (message === undefined) return;
    member.at++;
    member.deliver(message);
  }

  private form(members: readonly Member[]): void {
    const ring: Ring = { members, log: [], settled: false };
    for (const member of members) Object.assign(member, { ring, at: 0 });
    for (const member of members) if (member instanceof CoterieMember) member.rollover.ringChanged();
  }
}
