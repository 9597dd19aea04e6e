import assert from 'node:assert/strict';
import { EpochDecision, type Round, type StartReason } from '../dist/replication/epoch-decision.js';
import { Origin, type EpochConfig } from '../dist/replication/epoch.js';
import { Flag, type Report } from '../dist/replication/report.js';
import { configOf } from './epoch-config.js';
import { RING, holderOf, idOf, reportOf, versionOf } from './epoch-reports.js';

type ByNode = Readonly<Record<number, Report>>;
/** `idle` are the ring members that do not run the engine. */
type Setting = Partial<Round> & { readonly idle?: readonly number[] };

const ALL = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];
const VOTES = Flag.quorate | Flag.votes;
const STORED = Flag.used | Flag.durable | Flag.stored;

/** Epoch 5 of nodes 1 to 3, which began with the state of epoch 4. */
function last(parts: Partial<EpochConfig> = {}): EpochConfig {
  return configOf({ id: idOf(5), source: 4, members: ALL, voters: ALL, ...parts });
}

function empty(flags: number = 0, parts: Partial<Report> = {}): Report {
  return reportOf({ flags: Flag.quorate | flags, ...parts });
}

/** A voter with the state of the last epoch. */
function voter(flags: number = 0, config: EpochConfig = last(), parts: Partial<Report> = {}): Report {
  return holderOf(config, VOTES | flags, parts);
}

/** A voter that knows the last epoch, but has the state of an earlier one. */
function stale(flags: number = 0, config: EpochConfig = last(), epoch: number = 4): Report {
  return voter(flags, config, { version: [versionOf(idOf(epoch), Origin.disk, 7)] });
}

function each(nodes: readonly number[], report: Report): ByNode {
  return Object.fromEntries(nodes.map((node) => [node, report]));
}

function decide(byNode: ByNode, { idle = [], ...round }: Setting = {}): EpochDecision {
  const reports = new Map(Object.entries(byNode).map(([node, report]) => [Number(node), report]));
  const speakers = [...reports.keys()];
  const members = [...speakers, ...idle, ...(round.corosync ?? []), ...(round.suspended ?? [])];
  const peers = { corosync: [], suspended: [], retired: [] };
  const view = { ring: RING, members };
  return new EpochDecision({ view, speakers, reports, winner: undefined, ...peers, ...round });
}

function reason(byNode: ByNode, setting?: Setting): StartReason | undefined {
  return decide(byNode, setting).reason;
}

/** These members report that they have saved the current step. */
function save(
  decision: EpochDecision,
  nodes: readonly number[] = [...decision.reports.keys()],
): EpochDecision {
  const saved = decision.config!.step;
  for (const node of nodes) decision.take(node, { ...decision.reports.get(node)!, saved });
  return decision;
}

function raise(decision: EpochDecision, node: number, flags: number): void {
  const report = decision.reports.get(node)!;
  decision.take(node, { ...report, flags: report.flags | flags });
}

describe('The founding of a history', () => {
  it('needs quorum, which a later report may bring', () => {
    const decision = decide(each(ALL, reportOf()));
    assert.deepEqual([decision.reason, decision.isMajority(new Set(ALL))], [undefined, false]);
    assert.deepEqual([decision.unsaved, decision.awaitsNewVoters, decision.isVoter(4)], [[], false, false]);
    decision.take(4, empty());
    assert.equal(decision.reason, undefined);
    raise(decision, 2, Flag.quorate);
    assert.equal(decision.reason, 'founded');
  });

  it('waits for all listed nodes, and after the timeout of all members for a majority', () => {
    const late = empty(Flag.timedOut);
    assert.deepEqual(decide({ 2: late, 1: empty() }).absent, [3]);
    assert.equal(reason({ 1: late, 2: empty() }), undefined);
    assert.equal(reason({ 1: late, 2: late }), 'founded');
    assert.equal(reason({ 1: late }), undefined);
  });

  it('needs no majority if a quorate member has a lenient provider, or corosync is on the ring', () => {
    const alone = (flags: number): Report => reportOf({ flags: Flag.timedOut | flags, listed: FIVE });
    assert.equal(reason({ 1: alone(Flag.quorate | Flag.lenient), 2: alone(0) }), 'founded');
    assert.equal(reason({ 1: alone(Flag.quorate), 2: alone(Flag.lenient) }), undefined);
    assert.equal(reason({ 1: alone(Flag.quorate) }, { corosync: [2] }), 'founded');
  });

  it('waits for all listed nodes if a member has a state without an epoch', () => {
    const old = empty(Flag.timedOut, { version: [versionOf(idOf(3))] });
    assert.equal(reason(each([1, 2], old)), undefined);
    assert.deepEqual(decide(each(ALL, old)).config!.id, idOf(9));
  });

  it('waits for spares with such a state only until the timeout', () => {
    const old = (flags: number): Report => empty(Flag.discovers | flags, { version: [versionOf(idOf(3))] });
    assert.deepEqual(
      [reason(each(ALL, old(0))), reason(each(ALL, old(Flag.timedOut)))],
      [undefined, 'founded'],
    );
  });

  it('waits for spares only if all members discover, and until all have given them up', () => {
    const beside = (flags: number): StartReason | undefined =>
      reason({ ...each([1, 2], empty(Flag.discovers | Flag.allPresent)), 3: empty(flags) });
    assert.deepEqual([0, Flag.discovers, Flag.discovers | Flag.allPresent].map(beside), [
      'founded',
      undefined,
      'founded',
    ]);
  });

  it('needs a durable state on a majority of the listed nodes, or a restore and all nodes', () => {
    assert.equal(reason({ 1: empty(STORED), 2: empty(), 3: empty() }), undefined);
    assert.equal(reason({ 1: empty(STORED), 2: empty(STORED), 3: empty() }), 'founded');
    assert.equal(reason({ 1: empty(STORED | Flag.restored), 2: empty(), 3: empty() }), 'continued');
    assert.equal(reason({ 1: empty(STORED | Flag.restored), 2: empty() }), undefined);
  });

  it('takes the median of the clocks, and is never as old as a state from before epochs', () => {
    const founded = (...walls: number[]): number =>
      decide(Object.fromEntries(walls.map((wall, at) => [at + 1, empty(0, { wall })]))).config!.id.founded;
    assert.deepEqual([founded(500, 9000, 70), founded(9000, 70, 500), founded(0, 0, 0)], [500, 500, 2]);
  });

  it('makes the listed nodes that run the engine its voters', () =>
    assert.deepEqual(
      decide(each([1, 2, 4], empty(0, { wall: 100, incarnation: 0 })), { idle: [3] }).config,
      configOf({ id: idOf(9), members: [1, 2, 4], voters: [1, 2] }),
    ));

  it('makes non-voters its voters while one listed node may yet get the engine', () =>
    assert.deepEqual(decide({ 4: empty() }, { idle: [1], corosync: [2, 3] }).config!.voters, [4]));
});

describe('The next epoch of a history', () => {
  it('needs the votes of a majority of the voters', () => {
    assert.equal(reason(each([1, 2], voter())), 'continued');
    assert.equal(reason({ 1: voter(), 4: voter() }), undefined);
    assert.equal(reason({ 1: voter(), 2: holderOf(last()) }), undefined);
  });

  it('needs a majority of both lists during joint consensus', () => {
    const joint = voter(0, last({ next: [3, 4, 5] }));
    assert.deepEqual(
      [reason(each([1, 2, 4], joint)), reason(each([1, 3, 4], joint))],
      [undefined, 'continued'],
    );
  });

  it("counts neither the votes nor the state of another history than the winner's", () => {
    const other = voter(0, last({ id: idOf(7, 50) }));
    const winner = (node: number): Setting => ({ winner: { node, quorateIn: 0 } });
    assert.equal(reason({ 1: voter(), 2: other }, winner(1)), undefined);
    const { source, voting } = decide({ 1: voter(), 2: other, 3: voter() }, winner(1));
    assert.deepEqual([source, [...voting]], [versionOf(idOf(5)), [1, 3]]);
    assert.deepEqual(decide({ 1: voter(), 2: other, 3: empty() }, winner(3)).source, versionOf(idOf(7, 50)));
  });

  it('counts a delegated vote, and ties the delegation to a voter that has returned', () => {
    const config = last({ delegations: [{ voter: 2, delegate: 1, incarnation: 0 }] });
    assert.equal(reason({ 1: voter(0, config) }), 'continued');
    assert.equal(reason({ 3: voter(0, config) }), undefined);
    assert.deepEqual(decide({ 1: voter(0, config), 2: empty(0, { incarnation: 8 }) }).config!.delegations, [
      { voter: 2, delegate: 1, incarnation: 8 },
    ]);
  });

  it('needs only one vote if it relies on the provider, and records that', () => {
    const minority = (byNode: ByNode, setting?: Setting): number | undefined => {
      const decision = decide(byNode, setting);
      return decision.reason && decision.config!.minority;
    };
    assert.equal(minority({ 1: voter(Flag.lenient) }), 1);
    assert.equal(minority(each([1, 2], voter(Flag.lenient))), 0);
    assert.equal(minority({ 1: voter() }, { corosync: [2] }), 1);
    assert.equal(minority({ 1: holderOf(last(), Flag.quorate | Flag.lenient) }), undefined);
    assert.deepEqual(
      [[], [2]].map((corosync) => decide({ 1: voter() }, { corosync }).hasWitness),
      [false, true],
    );
  });

  it('needs no majority with all nodes present, unless a majority may have lost durable writes', () => {
    assert.equal(reason({ 1: voter(), 2: empty(), 3: empty() }), 'continued');
    assert.equal(reason({ 1: voter(STORED), 2: empty(), 3: empty() }), undefined);
    const pair = { listed: [1, 2] };
    assert.equal(
      reason({ 1: voter(STORED, last({ voters: [1, 2] }), pair), 2: empty(0, pair) }),
      'continued',
    );
  });

  it('waits for absent nodes until the timeout if the disks lack what was in memory', () => {
    const partial = (flags: number): Report =>
      voter(flags, last(), { version: [versionOf(idOf(5), Origin.partialDisk)] });
    assert.equal(reason(each([1, 2], partial(0))), undefined);
    assert.equal(reason(each([1, 2], partial(Flag.timedOut))), 'continued');
    assert.equal(reason(each(ALL, partial(0))), 'continued');
  });

  it("has the ring's sequence as its number, unless the last epoch has reached that", () =>
    assert.deepEqual(
      [7, 8, 9].map((epoch) => decide(each(ALL, voter(0, last({ id: idOf(epoch) })))).config!.id.epoch),
      [9, 9, 10],
    ));

  it('keeps the voters and the fork, and begins in memory with the last state as its source', () => {
    const decision = decide(each([1, 2], voter(0, last({ fork: 2, step: 3 }))));
    assert.deepEqual(decision.config, last({ id: idOf(9), source: 5, fork: 2, members: [1, 2] }));
    assert.deepEqual([decision.source, decision.version], [versionOf(idOf(5)), versionOf(idOf(9))]);
    assert.equal(decision.isChecked, true);
  });

  it('ranks above the last epoch even if its state is older', () =>
    assert.equal(decide(each(ALL, stale(0, last({ id: idOf(20) })))).config!.id.epoch, 21));

  it('leaves the version alone until it begins', () =>
    assert.deepEqual(decide(each(ALL, holderOf(last()))).versionAfter(5), versionOf(idOf(5))));

  it("does not begin with a durable history whose voters are few, while a stranger's files are unknown", () => {
    const trial = (
      setting: Setting,
      parts: Partial<EpochConfig> = {},
      flags = STORED,
    ): StartReason | undefined =>
      reason({ 1: voter(flags, last({ members: [1], voters: [1], ...parts })) }, setting);
    assert.equal(trial({ suspended: [2] }), undefined);
    assert.equal(trial({}), 'continued');
    assert.equal(trial({ suspended: [2] }, {}, Flag.used), 'continued');
    assert.equal(trial({ suspended: [2], idle: [3] }), 'continued');
    assert.equal(trial({ suspended: [2] }, { id: { ...idOf(5), generation: 1 } }), 'continued');
    const lenient = STORED | Flag.lenient;
    assert.equal(trial({ suspended: [2] }, { voters: [1, 2, 4, 5] }, lenient), 'continued');
    assert.equal(trial({ suspended: [2] }, { voters: [1, 4, 5], next: [2] }, lenient), 'continued');
    assert.equal(trial({ suspended: [2, 3] }, { voters: [1, 2, 4, 5, 6, 7] }, lenient), undefined);
  });
});

describe('A ring without the state of the last epoch', () => {
  it('resets a state in memory when all nodes are present, but never a durable one', () => {
    const lost = (flags: number): Report => voter(flags, last(), { version: [] });
    assert.equal(reason(each(ALL, lost(Flag.used))), 'reset');
    assert.equal(reason(each([1, 2], lost(Flag.used | Flag.timedOut))), undefined);
    assert.equal(reason(each(ALL, lost(STORED | Flag.timedOut))), undefined);
  });

  it('resets after the timeout a state of which no member knows a write', () => {
    assert.equal(reason(each([1, 2], stale())), undefined);
    assert.equal(reason(each([1, 2], stale(Flag.timedOut))), 'reset');
    assert.equal(reason({ 1: stale(Flag.timedOut), 2: stale(Flag.timedOut | Flag.used) }), undefined);
  });

  it('resets after the timeout if it relies on the provider, and has all members of that epoch', () => {
    const flags = Flag.used | Flag.timedOut;
    assert.equal(reason({ 1: stale(flags | Flag.lenient, last({ members: [1] })) }), 'reset');
    assert.equal(reason({ 1: stale(flags | Flag.lenient, last({ members: [1, 2] })) }), undefined);
    assert.equal(reason(each([1, 2], stale(flags, last({ members: [1, 2] })))), undefined);
  });

  it('continues from stores that meet each majority, if that epoch had one and this ring has', () => {
    assert.equal(reason(each([1, 2], stale(STORED))), 'continued');
    assert.equal(reason({ 1: stale(STORED), 2: stale(Flag.durable) }), undefined);
    assert.equal(reason(each([1, 2], stale(STORED, last({ minority: 1 })))), undefined);
    assert.equal(reason(each([1, 2], stale(Flag.used | Flag.stored))), undefined);
    assert.equal(reason({ 1: stale(STORED | Flag.lenient, last({ voters: [1, 2] })) }), undefined);
  });

  it('continues from the source of that epoch if all its members vote, and no other node can have more', () => {
    const pair = (minority: number): EpochConfig => last({ members: [1, 2], minority });
    assert.equal(reason(each([1, 2], stale(Flag.durable, pair(1)))), 'continued');
    assert.equal(reason(each([1, 2], stale(Flag.durable, pair(1), 3))), undefined);
    assert.equal(reason(each([1, 3], stale(Flag.durable, pair(1)))), undefined);
    assert.equal(reason(each([1, 2], stale(Flag.durable, pair(0)))), undefined);
    assert.equal(reason(each(ALL, stale(Flag.durable, pair(0)))), 'continued');
  });

  it('takes the source for that state if a member that has run throughout has not seen the epoch begin', () => {
    const source = (flags: number, config = last(), seen = 4, state = 4): number | undefined => {
      const version = [versionOf(idOf(state), Origin.memory, 7)];
      const witness = holderOf(last({ id: idOf(seen) }), flags, { version });
      const decision = decide({ 1: voter(Flag.used, config, { version }), 2: witness });
      assert.equal(decision.source!.position, decision.source!.id.epoch === state ? 7 : 0);
      return decision.source!.id.epoch;
    };
    const throughout = Flag.votes | Flag.uninterrupted;
    assert.equal(source(throughout), 5);
    assert.equal(source(Flag.votes), 4);
    assert.equal(source(Flag.uninterrupted), 4);
    assert.equal(source(throughout, last({ members: [1, 3] })), 4);
    assert.equal(source(throughout, last(), 5), 4);
    assert.equal(source(throughout, last(), 4, 3), 3);
    assert.equal(source(throughout, last(), 4, 5), 5);
  });

  it('is forced into a new generation with the nodes of the forcing member as its voters', () => {
    const config = last({ next: [3, 4, 5], delegations: [{ voter: 5, delegate: 3, incarnation: 0 }] });
    const decision = decide({ 1: empty(), 2: { ...stale(STORED, config), listed: [2] } });
    assert.equal(decision.reason, undefined);
    raise(decision, 2, Flag.forces);
    const id = { ...idOf(9), generation: 1 };
    assert.deepEqual([decision.reason, [...decision.voting]], ['forced', [2, 1]]);
    assert.deepEqual(decision.config, configOf({ id, source: 4, fork: 4, members: [1, 2], voters: [2] }));
  });
});

describe('The absent nodes of a ring', () => {
  it('are the voters, the next voters and the listed nodes, in order', () => {
    const config = last({ voters: [1, 7, 5], next: [6] });
    assert.deepEqual(decide({ 1: voter(0, config) }).absent, [2, 3, 5, 6, 7]);
    assert.deepEqual(
      [1, 2, 4, 5, 6].map((node) => decide({ 2: voter(0, config) }).isVoter(node)),
      [true, true, false, true, true],
    );
  });

  it('include a ring member without the engine only if it may have the state', () => {
    const config = last({ voters: [1, 2, 3], next: [4] });
    const setting = { idle: [2, 4, 6], corosync: [3], suspended: [5] };
    assert.deepEqual(decide({ 1: holderOf(config, 0, { listed: [5, 6] }) }, setting).absent, [2, 4, 5]);
  });

  it('are only those on the ring once all members have given up the others', () => {
    const absent = (flags: number): readonly number[] =>
      decide({ 1: holderOf(last(), Flag.allPresent), 4: reportOf({ flags }) }, { idle: [2] }).absent;
    assert.deepEqual([absent(Flag.allPresent), absent(0)], [[2], [2, 3]]);
  });

  it('omit a voter whose id has gone to a replica without the engine, but not one whose engine is suspended', () => {
    const GIVES_UP = Flag.allPresent | Flag.givesUpVoters;
    const absent = (flags: number): readonly number[] =>
      decide({ 1: holderOf(last(), GIVES_UP), 4: reportOf({ flags }) }, { idle: [2], suspended: [3] }).absent;
    assert.deepEqual(absent(GIVES_UP), [3]);
    assert.deepEqual(absent(Flag.givesUpVoters), [2, 3], 'discovery lists a replica that is not on the ring');
    assert.deepEqual(absent(Flag.allPresent), [2, 3], 'a member without the flag waits for both');
  });

  it('include the non-voters of the last epoch only while its state is missing, or it has no voters', () => {
    const absent = (report: Report): readonly number[] => decide(each(ALL, { ...report, flags: 0 })).absent;
    const members = [...ALL, 4];
    assert.deepEqual(absent(voter(0, last({ members }))), []);
    assert.deepEqual(absent(stale(0, last({ members }))), [4]);
    assert.deepEqual(absent(voter(0, last({ members, voters: [] }))), [4]);
  });

  it('lack the non-voters that a member of the last epoch has seen leave, unless one has returned', () => {
    const absent = (first: number, second: number, epoch: number = 5): readonly number[] => {
      const knowing = (id: number, flags: number): Report =>
        reportOf({ flags, config: [last({ id: idOf(id), members: [...ALL, 4] })] });
      const newcomer = reportOf();
      return decide({ 1: knowing(epoch, first), 2: knowing(5, second), 3: newcomer }).absent;
    };
    assert.deepEqual(absent(Flag.nonVotersLeft, 0), []);
    assert.deepEqual(absent(0, 0), [4]);
    assert.deepEqual(absent(Flag.nonVotersLeft, 0, 4), [4]);
    assert.deepEqual(absent(Flag.nonVotersLeft, Flag.nonVoterReturned), [4]);
  });

  it('include the members of other histories only if no member has a state', () => {
    const other = reportOf({ config: [last({ id: idOf(5, 200), members: [6] })] });
    const earlier = reportOf({ config: [last({ id: idOf(3), members: [7] })] });
    assert.deepEqual(decide({ 1: reportOf({ config: [last()] }), 2: other, 3: earlier }).absent, [6]);
    assert.deepEqual(decide({ 1: { ...stale(), flags: 0 }, 2: other, 3: earlier }).absent, []);
  });
});

describe('An epoch', () => {
  it('is writable once a majority of the voters has saved it', () => {
    const decision = decide(each([...ALL, 4], voter()));
    assert.deepEqual([save(decision, [1, 4]).writable, decision.unsaved], [false, [2, 3]]);
    assert.equal(save(decision, [3]).writable, true);
  });

  it('counts the vote of a learner only after it is confirmed, for which all members suffice', () => {
    const decision = decide({ 1: voter(), 2: empty(), 3: empty(), 4: empty(Flag.delegates) });
    assert.deepEqual([save(decision, ALL).writable, [...decision.voting]], [false, [1]]);
    assert.deepEqual([save(decision, [4]).writable, [...decision.voting]], [true, ALL]);
  });

  it('is not confirmed by a kept vote that has not been saved, or that another process casts by now', () => {
    const config = last({ members: [4], voters: [4] });
    const moved = holderOf(config, Flag.quorate | Flag.discovers | Flag.moved, { formerId: 4 });
    const writable = (other: number, flags: number, saver: number): boolean => {
      const byNode = { 1: moved, [other]: holderOf(config, Flag.discovers | flags) };
      return save(decide(byNode), [saver]).writable;
    };
    assert.deepEqual(
      [writable(2, 0, 1), writable(2, 0, 2), writable(4, Flag.votes, 1)],
      [true, false, false],
    );
  });
});

describe('The delegate of a leaving voter', () => {
  /** Node 4 of the voters 2 to 4 delegates, after these nodes have said that they leave. Node 1 is no voter. */
  function delegates(leaving: readonly number[] = [], isSaved: boolean = true): number[] {
    const voters = [2, 3, 4];
    const decision = decide(each([1, ...voters], voter(0, last({ voters }), { listed: voters })));
    if (isSaved) save(decision);
    for (const node of leaving) raise(decision, node, Flag.leaving);
    for (let times = 0; times < 2; times++) raise(decision, 4, Flag.delegates);
    const { delegations, step } = decision.config!;
    assert.deepEqual([step, decision.voting.has(4)], [1 + delegations.length, false]);
    return delegations.map(({ delegate }) => delegate);
  }

  it('is the lowest voter that stays', () => assert.deepEqual([delegates(), delegates([2])], [[2], [3]]));

  it('is a non-voter if no voter stays', () => assert.deepEqual(delegates([2, 3]), [1]));

  it('is nobody if all leave, or before the epoch is writable', () =>
    assert.deepEqual([delegates([1, 2, 3]), delegates([], false)], [[], []]));
});

describe('A change of the voters', () => {
  /** Returns the next voters after members with these nodelists have saved the first step. */
  function next(lists: Readonly<Record<number, readonly number[]>>, setting?: Setting): readonly number[] {
    const entries = Object.entries(lists).map(
      ([node, listed]) => [node, voter(0, last(), { listed })] as const,
    );
    const { config } = save(decide(Object.fromEntries(entries), setting));
    assert.deepEqual(config!.voters, ALL);
    return config!.next;
  }
  const FOUR = [1, 2, 3, 4];

  it('needs a majority of the next voters with that nodelist', () => {
    assert.deepEqual(next({ 1: FOUR, 2: FOUR, 3: ALL, 4: FOUR }), FOUR);
    assert.deepEqual(next({ 1: FOUR, 2: [2, 5, 6], 3: [3, 5, 6], 4: FOUR }), []);
  });

  it('waits while the nodelist of the voters has its majority too', () =>
    assert.deepEqual(next({ 1: [1], 2: ALL, 3: ALL }), []));

  it('takes the first of two new nodelists', () =>
    assert.deepEqual(next({ 1: [1], 2: [2, 3], 3: [2, 3] }), [1]));

  it('adds no absent node, and needs a majority of the nodelist on the ring', () => {
    assert.deepEqual(next({ 1: [1, 2, 4], 2: [1, 2, 4] }), [1, 2]);
    assert.deepEqual(next({ 1: [1, 2, 4, 5], 2: [1, 2, 4, 5] }), []);
  });

  it('keeps an absent voter, unless it runs corosync or has retired the engine', () =>
    assert.deepEqual(
      [{}, { corosync: [3] }, { retired: [3] }].map((setting) => next({ 1: ALL, 2: ALL }, setting)),
      [[], [1, 2], [1, 2]],
    ));

  it('ends when both lists have saved a step after the first, and drops the delegations of former voters', () => {
    const delegations = [3, 5].map((node) => ({ voter: node, delegate: 1, incarnation: 0 }));
    const listed = [1, 4, 5];
    const decision = decide(each([1, 2, 4], voter(0, last({ next: listed, delegations }), { listed })));
    assert.deepEqual([save(decision).config!.voters, decision.config!.step], [ALL, 2]);
    assert.deepEqual(save(decision, [2, 4]).config!.voters, ALL);
    const { voters, next: after, delegations: kept, step } = save(decision, [1]).config!;
    assert.deepEqual([voters, after, kept, step], [listed, [], [delegations[1]], 3]);
  });

  it('awaits the new voters of a durable state from the first step to the last, if they are most of the next', () => {
    const awaits = (flags: number, listed: readonly number[]): boolean[] => {
      const decision = decide(each(listed, voter(flags, last(), { listed })));
      return [1, 2, 3].map(() => save(decision).awaitsNewVoters);
    };
    assert.deepEqual(awaits(STORED, [1, 2, 4, 5]), [true, true, false]);
    assert.deepEqual(awaits(STORED, FIVE), [false, false, false]);
    assert.deepEqual(awaits(Flag.used, [1, 2, 4, 5]), [false, false, false]);
  });

  it('still awaits them in a later epoch that begins during joint consensus', () => {
    const joint = voter(STORED, last({ next: [1, 4, 5] }));
    assert.equal(decide(each(FIVE, joint)).awaitsNewVoters, true);
  });

  it('counts an absent voter as one that has not caught up', () => {
    const listed = [1, 3, 4, 5];
    const decision = save(decide(each([1, 2, 4, 5], voter(STORED, last(), { listed }))));
    assert.deepEqual(save(decision, [1, 2, 4]).config!.next, []);
    assert.deepEqual(save(decision, [5]).config!.next, listed);
  });

  it('no longer awaits new voters when the nodelist is changed back', () => {
    const listed = [1, 2, 4, 5];
    const decision = save(decide(each(listed, voter(STORED, last(), { listed }))));
    for (const node of [1, 2]) decision.take(node, { ...decision.reports.get(node)!, listed: ALL, saved: 2 });
    assert.deepEqual([decision.awaitsNewVoters, decision.config!.next], [false, []]);
  });
});
