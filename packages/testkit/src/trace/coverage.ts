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
  readonly event: string;
  readonly states: readonly RingState[];
  readonly why: string;
}

const onlyGather = ['gather'] as const;
const stoppedByCommit =
  'started by gather only, stopped by commit, through which every way out of gather goes';
const ownState = 'each of these causes belongs to one state';
const confined: readonly Confined[] = [
  {
    event: 'timer: token retransmit',
    states: ['operational', 'commit', 'recovery'],
    why: 'stopped by gather, which has no token',
  },
  {
    event: 'timer: merge',
    states: ['operational', 'recovery'],
    why: 'started by a token, stopped by gather; commit follows gather',
  },
  ...['join', 'join delay', 'consensus'].map((timer) => ({
    event: `timer: ${timer}`,
    states: onlyGather,
    why: stoppedByCommit,
  })),
  ...(
    ['consensusTimeout', 'tokenLostInGather', 'foreignMessageInGather', 'foreignRingInGather'] as const
  ).map((reason) => ({
    event: `change: ${gatherReasons[reason]}`,
    states: onlyGather,
    why: ownState,
  })),
  ...(['tokenLost', 'foreignMessage', 'foreignRing', 'join'] as const).map((reason) => ({
    event: `change: ${gatherReasons[reason]}`,
    states: ['operational'] as const,
    why: ownState,
  })),
  ...(['tokenLostInCommit', 'joinInCommit'] as const).map((reason) => ({
    event: `change: ${gatherReasons[reason]}`,
    states: ['commit'] as const,
    why: ownState,
  })),
  { event: `change: ${gatherReasons.tokenLostInRecovery}`, states: ['recovery'], why: ownState },
  {
    event: `change: ${gatherReasons.failedToReceive}`,
    states: ['operational', 'recovery'],
    why: 'a node detects this when it handles the regular token, which it ignores in gather and commit',
  },
  {
    event: `change: ${gatherReasons.joinInRecovery}`,
    states: ['gather', 'recovery'],
    why: 'a join heard in recovery, which may have led back to gather already',
  },
  {
    event: `change: ${stateReasons.commit}`,
    states: onlyGather,
    why: 'this is the transition from gather to commit',
  },
  {
    event: `change: ${stateReasons.recovery}`,
    states: ['commit'],
    why: 'this is the transition from commit to recovery',
  },
  {
    event: `change: ${stateReasons.operational}`,
    states: ['recovery'],
    why: 'this is the transition from recovery to operational',
  },
];

/** Returns the reason why the event can never occur in this state, or undefined if it can occur. */
export function impossible(state: RingState, event: string): string | undefined {
  const rule = confined.find((each) => each.event === event);
  return rule?.states.includes(state) === false ? rule.why : undefined;
}
