import type { RingState, RingTimer } from '@coterie/totem';
import { gatherReasons, stateReasons } from '@coterie/totem/internal';

/** The states of the ring protocol. */
export const ringStates = ['operational', 'gather', 'commit', 'recovery'] as const satisfies RingState[];

/** Packets in the order of their type bytes. */
const packets = ['token', 'message', 'merge detect', 'join', 'commit token', 'hold cancel'];
const timers = [
  ...(['tokenLoss', 'tokenRetransmit', 'hold', 'merge', 'join', 'joinDelay', 'consensus'] as const),
] satisfies RingTimer[];
const changes = [...Object.values(gatherReasons), ...Object.values(stateReasons)];

/**
 * The names of the events that the ring protocol handles: the arrival of each kind of packet, the expiry of each timer,
 * and each cause of a state change.
 */
export const ringEvents: readonly string[] = [
  ...packets.map((packet) => `packet: ${packet}`),
  ...timers.map((timer) => `timer: ${timer.replace(/[A-Z]/, (letter) => ` ${letter.toLowerCase()}`)}`),
  ...changes.map((cause) => `change: ${cause}`),
];

const rowOf = Object.fromEntries(ringStates.map((state, i) => [state, i * ringEvents.length]));
const timerColumn = Object.fromEntries(timers.map((timer, i) => [timer, packets.length + i]));
const changeColumn = Object.fromEntries(
  changes.map((cause, i) => [cause, packets.length + timers.length + i]),
);

/** Records which events of the ring protocol occurred in which of its states during a run. */
export class Coverage {
  /**
   * Contains 1 for each combination of state and event that occurred. It is indexed by state first, and then by event.
   */
  readonly met = new Uint8Array(ringStates.length * ringEvents.length);

  packet(state: RingState, type: number): void {
    this.met[rowOf[state]! + type] = 1;
  }

  timer(state: RingState, timer: RingTimer): void {
    this.met[rowOf[state]! + timerColumn[timer]!] = 1;
  }

  /** Records a change of state. A cause that is not listed in {@link ringEvents} is ignored. */
  change(from: RingState, cause: string): void {
    const column = changeColumn[cause];
    if (column !== undefined) this.met[rowOf[from]! + column] = 1;
  }
}

/** An event that some states cannot meet: the states that can, and why the others cannot. */
interface Confined {
  readonly events: readonly string[];
  readonly states: readonly RingState[];
  readonly why: string;
}

/** The rule for causes that can occur in only one state. */
function onlyIn(state: RingState, ...reasons: readonly (keyof typeof gatherReasons)[]): Confined {
  const events = reasons.map((reason) => `change: ${gatherReasons[reason]}`);
  return { events, states: [state], why: 'each of these causes belongs to one state' };
}

/** The rule for the regular transition from one state to the next. */
function transition(from: RingState, to: keyof typeof stateReasons): Confined {
  const why = `this is the transition from ${from} to ${to}`;
  return { events: [`change: ${stateReasons[to]}`], states: [from], why };
}

const confined: readonly Confined[] = [
  {
    events: ['timer: token retransmit'],
    states: ['operational', 'commit', 'recovery'],
    why: 'stopped by gather, which has no token',
  },
  {
    events: ['timer: merge'],
    states: ['operational', 'recovery'],
    why: 'started by a token, stopped by gather; commit follows gather',
  },
  {
    events: ['timer: join', 'timer: join delay', 'timer: consensus'],
    states: ['gather'],
    why: 'started by gather only, stopped by commit, through which every way out of gather goes',
  },
  onlyIn('gather', 'consensusTimeout', 'tokenLostInGather', 'foreignMessageInGather', 'foreignRingInGather'),
  onlyIn('operational', 'tokenLost', 'foreignMessage', 'foreignRing', 'join'),
  onlyIn('commit', 'tokenLostInCommit', 'joinInCommit'),
  onlyIn('recovery', 'tokenLostInRecovery'),
  {
    events: [`change: ${gatherReasons.failedToReceive}`],
    states: ['operational', 'recovery'],
    why: 'a node detects this when it handles the regular token, which it ignores in gather and commit',
  },
  {
    events: [`change: ${gatherReasons.joinInRecovery}`],
    states: ['gather', 'recovery'],
    why: 'a join heard in recovery, which may have led back to gather already',
  },
  transition('gather', 'commit'),
  transition('commit', 'recovery'),
  transition('recovery', 'operational'),
];

/** Returns the reason why the event can never occur in this state, or undefined if it can occur. */
export function impossible(state: RingState, event: string): string | undefined {
  const rule = confined.find(({ events }) => events.includes(event));
  return rule?.states.includes(state) === false ? rule.why : undefined;
}
