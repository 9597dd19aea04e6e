import type { Delivery, Line, View } from './lines.js';

/** The events that a traffic client has seen, from its start to its end. */
export interface Log {
  /** `node:pid` */
  readonly self: string;
  readonly lines: readonly Line[];
  /** Whether the client was still running at the end, and had time to receive all messages. */
  readonly alive: boolean;
  /** The kind of the client's daemon. */
  readonly kind: 'corosync' | 'coteried';
}

/** The identity of a message: its sender and the sender's counter. */
type Key = string;

/** A view of one client, and the messages that it delivered until the next view. */
interface Era {
  /** The ring and the members. All clients with this view have the same name for it. */
  readonly name: string;
  readonly view: View;
  readonly delivered: Key[];
  /** Members without a delivered message at the beginning of the era. */
  readonly newcomers: Set<string>;
}

/**
 * Checks what extended virtual synchrony promises to clients of the cpg service (Moser et al., Extended Virtual Synchrony,
 * ICDCS 1994; Totem's agreed order), with the logs of all clients from one run of a cluster.
 *
 * @returns the problems in words, or an empty list
 */
export function check(logs: readonly Log[]): string[] {
  const problems: string[] = [];
  const histories = new Map<Log, Era[]>();
  for (const log of logs) histories.set(log, readHistory(log, rejoinsOf(log, logs), problems));
  checkOrder([...histories.values()].map(deliveries), problems);
  checkAtomicity(histories, problems);
  checkOwn(histories, problems);
  checkQuorum(logs, problems);
  return problems;
}

/** A member that was apart from a client, and the ring on which it saw that client return. */
interface Rejoin {
  readonly ring: string;
  readonly member: string;
}

/**
 * A corosync does not report that a node has left if the node returns before a synchronisation has completed: its downlist
 * covers only the last change of the ring. So for its clients, these come from the logs of the other members.
 */
function rejoinsOf({ self, kind }: Log, logs: readonly Log[]): Rejoin[] {
  if (kind !== 'corosync') return [];
  const rejoins: Rejoin[] = [];
  for (const { self: member, lines } of logs) {
    let returned = false;
    for (const line of lines) {
      if (line.kind === 'view') returned ||= line.joined.includes(`${self}:${NODE_UP}`);
      else if (line.kind === 'ring' && returned) {
        rejoins.push({ ring: line.ring, member });
        returned = false;
      }
    }
  }
  return rejoins;
}

/** Checks the log of a client, and divides it into eras. */
function readHistory(log: Log, rejoins: readonly Rejoin[], problems: string[]): Era[] {
  const eras: Era[] = [];
  const next = new Map<string, number>();
  const last = new Map<string, number>();
  const newcomers = new Set<string>();
  let ring = '';
  let times = new Map<string, number>();
  const wrong = (what: string) => problems.push(`${log.self}: ${what}`);
  for (const line of log.lines) {
    if (line.kind === 'ring') {
      // A new client learns of its ring after its first view.
      if (ring === '' && eras.length === 1) eras[0] = { ...eras[0]!, name: line.ring + eras[0]!.name };
      else times = new Map();
      ring = line.ring;
      for (const { member } of rejoins.filter((rejoin) => rejoin.ring === line.ring)) {
        next.delete(member);
        newcomers.add(member);
        eras.at(-1)?.newcomers.add(member);
      }
    } else if (line.kind === 'view') {
      checkChange(eras.at(-1)?.view, line, log.self, wrong);
      for (const gone of line.left) next.delete(process(gone));
      for (const come of line.joined) {
        if (process(come) === log.self) for (const member of line.members) newcomers.add(member);
        else if (reason(come) !== JOIN) newcomers.add(process(come));
        if (reason(come) === JOIN) next.set(process(come), 0);
      }
      const members = [...line.members].sort().join();
      times.set(members, (times.get(members) ?? 0) + 1);
      eras.push({
        name: `${ring} ${members} #${times.get(members)}`,
        view: line,
        delivered: [],
        newcomers: new Set(newcomers),
      });
    } else if (line.kind === 'got') {
      const era = eras.at(-1);
      if (!line.sound) wrong(`damaged: ${describe(line)}`);
      if (!era?.view.members.includes(line.from)) wrong(`from a stranger: ${describe(line)}`);
      newcomers.delete(line.from);
      era?.delivered.push(`${line.from}/${inSequence(line, { next, last }, wrong)}`);
    }
  }
  return eras;
}

/** The cpg_reason_t of a process that has joined by itself, and not with its node. */
const JOIN = 1;
/** The cpg_reason_t of a process that has joined with its node. */
const NODE_UP = 4;

function process(change: string): string {
  return change.slice(0, change.lastIndexOf(':'));
}

function reason(change: string): number {
  return Number(change.slice(change.lastIndexOf(':') + 1));
}

function describe({ from, counter, size }: Delivery): string {
  return `message ${counter} of ${from}, ${size} bytes`;
}

/** Checks that the new members are the old ones without those who left and with those who joined. A client's first change is its own join. */
function checkChange(before: View | undefined, now: View, self: string, wrong: (what: string) => void): void {
  const left = now.left.map(process);
  const joined = now.joined.map(process);
  const members = new Set(now.members);
  if (members.size !== now.members.length) wrong(`members twice: ${now.members.join()}`);
  if (left.some((one) => joined.includes(one))) wrong(`left and joined at once: ${now.left.join()}`);
  if (before === undefined) {
    if (!joined.includes(self))
      wrong(`the first change is not its own joining, but that of ${joined.join()}`);
    return;
  }
  const expected = new Set(before.members);
  for (const one of left) {
    if (!expected.delete(one)) wrong(`left without having been a member: ${one}`);
  }
  for (const one of joined) {
    if (expected.has(one)) wrong(`joined twice: ${one}`);
    expected.add(one);
  }
  if (expected.size !== members.size || [...expected].some((one) => !members.has(one))) {
    wrong(`members ${now.members.join()} where the changes make ${[...expected].join()}`);
  }
}

/** For each sender, the next counter that must come while the sender stays a member, and the last one that came. */
interface Counters {
  readonly next: Map<string, number>;
  readonly last: Map<string, number>;
}

/** Returns the complete counter of a message. The messages of a sender must have no gaps while both processes stay members. */
function inSequence(message: Delivery, { next, last }: Counters, wrong: (what: string) => void): number {
  const expected = next.get(message.from);
  const counter = wholeCounter(message, expected, last.get(message.from) ?? -1);
  if (expected !== undefined && counter !== expected)
    wrong(`${describe(message)} where ${expected} should come`);
  next.set(message.from, counter + 1);
  last.set(message.from, counter);
  return counter;
}

/** Short messages contain only the low bits of the counter. The rest follows from the expected counter, or else from the last one. */
function wholeCounter({ counter, size }: Delivery, expected: number | undefined, last: number): number {
  if (size >= 4) return counter;
  const range = 2 ** (8 * size);
  if (expected !== undefined) return expected - (expected % range) + counter;
  const ahead = (counter - last) % range;
  return last + (ahead > 0 ? ahead : ahead + range);
}

function deliveries(eras: readonly Era[]): Key[] {
  return eras.flatMap((era) => era.delivered);
}

/** Checks that one order of all messages fits every client (EVS 6.1, 6.2), and that no client gets a message twice (1.4). */
function checkOrder(sequences: readonly (readonly Key[])[], problems: string[]): void {
  const followers = new Map<Key, Set<Key>>();
  const waitsFor = new Map<Key, number>();
  for (const sequence of sequences) {
    if (new Set(sequence).size !== sequence.length) problems.push(`delivered twice: ${firstTwice(sequence)}`);
    sequence.forEach((message, i) => {
      if (!followers.has(message)) followers.set(message, new Set());
      if (!waitsFor.has(message)) waitsFor.set(message, 0);
      const previous = sequence[i - 1];
      if (previous === undefined || followers.get(previous)!.has(message)) return;
      followers.get(previous)!.add(message);
      waitsFor.set(message, waitsFor.get(message)! + 1);
    });
  }
  const ready = [...waitsFor].filter(([, count]) => count === 0).map(([message]) => message);
  for (let message = ready.pop(); message !== undefined; message = ready.pop()) {
    waitsFor.delete(message);
    for (const follower of followers.get(message)!) {
      const count = waitsFor.get(follower)! - 1;
      waitsFor.set(follower, count);
      if (count === 0) ready.push(follower);
    }
  }
  if (waitsFor.size > 0) {
    const some = [...waitsFor.keys()].slice(0, 5).join(', ');
    problems.push(`no common order of ${waitsFor.size} messages, among them ${some}`);
  }
}

function firstTwice(sequence: readonly Key[]): Key | undefined {
  const seen = new Set<Key>();
  return sequence.find((message) => seen.size === seen.add(message).size);
}

/**
 * Checks that clients that go from one view to the next together have delivered the same messages (EVS 4), in any order.
 * A member that has just joined may miss a message whose parts were being sent when the ring changed. A corosync may then also
 * miss the messages in the same packet. So it may miss the first messages of a sender.
 */
function checkAtomicity(histories: ReadonlyMap<Log, readonly Era[]>, problems: string[]): void {
  const steps = new Map<string, { log: Log; era: Era }[]>();
  for (const [log, eras] of histories) {
    for (let i = 0; i + 1 < eras.length; i++) {
      const step = `${eras[i]!.name} -> ${eras[i + 1]!.name}`;
      steps.set(step, [...(steps.get(step) ?? []), { log, era: eras[i]! }]);
    }
  }
  for (const [step, companions] of steps) {
    for (const sender of companions[0]!.era.view.members) {
      const most = companions
        .map(({ era }) => messagesOf(sender, era))
        .sort((a, b) => b.length - a.length)[0]!;
      for (const { log, era } of companions) {
        const missing = most.length - messagesOf(sender, era).length;
        if (missing === 0 && messagesOf(sender, era).join() === most.join()) continue;
        const suffix = messagesOf(sender, era).join() === most.slice(missing).join();
        if (suffix && era.newcomers.has(sender) && (missing === 1 || log.kind === 'corosync')) continue;
        problems.push(
          `${step}: of ${most.length} messages of ${sender}, ${log.self} lacks ${missing} or has others`,
        );
      }
    }
  }
}

function messagesOf(sender: string, { delivered }: Era): Key[] {
  return delivered.filter((key) => key.startsWith(`${sender}/`));
}

/** Checks that clients that still run have received all their own messages (EVS 3). */
function checkOwn(histories: ReadonlyMap<Log, readonly Era[]>, problems: string[]): void {
  for (const [log, eras] of histories) {
    if (!log.alive) continue;
    const got = new Set(deliveries(eras));
    const lost = log.lines.filter((line) => line.kind === 'sent' && !got.has(`${log.self}/${line.counter}`));
    if (lost.length > 0) problems.push(`${log.self}: ${lost.length} messages of its own never came back`);
  }
}

/** Checks that the members of a ring agree on its members and on quorum, and that two separate rings are never quorate together. */
function checkQuorum(logs: readonly Log[], problems: string[]): void {
  const rings = new Map<string, { members: string; quorate: boolean; from: number; to: number }>();
  for (const { self, lines, alive, kind } of logs) {
    const said = lines.filter((line) => line.kind === 'quorum');
    // A coteried that is cut off gives up quorum before it has its next ring. That ends its time on the old one.
    const resigns = (i: number): boolean => {
      const [before, line, after] = [said[i - 1], said[i], said[i + 1]];
      if (kind !== 'coteried' || before?.quorate !== true || line?.quorate !== false) return false;
      return before.ring === line.ring && after?.ring !== line.ring;
    };
    said.forEach(({ ring, members, quorate, at }, i) => {
      // After a change of the ring, quorum can change in several steps. Only the last one counts.
      const next = said[i + 1];
      if (resigns(i) || (next?.ring === ring && !resigns(i + 1)) || (next === undefined && !alive)) return;
      const known = rings.get(ring);
      const until = next?.at ?? Infinity;
      if (known === undefined) rings.set(ring, { members: members.join(), quorate, from: at, to: until });
      else {
        if (known.members !== members.join()) {
          problems.push(`${self}: ring ${ring} has members ${members.join()}, elsewhere ${known.members}`);
        }
        if (known.quorate !== quorate)
          problems.push(`${self}: ring ${ring} is quorate here only or not here`);
        known.from = Math.max(known.from, at);
        known.to = Math.min(known.to, until);
      }
    });
  }
  const quorate = [...rings].filter(([, ring]) => ring.quorate);
  for (const [name, a] of quorate) {
    for (const [other, b] of quorate) {
      if (name >= other || a.members.split(',').some((member) => b.members.split(',').includes(member)))
        continue;
      if (Math.max(a.from, b.from) < Math.min(a.to, b.to))
        problems.push(`both quorate: ${name} and ${other}`);
    }
  }
}
