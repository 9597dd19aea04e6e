import assert from 'node:assert/strict';
import { resolve } from '../dist/replication/conflicts.js';
import { EpochDecision } from '../dist/replication/epoch-decision.js';
import { BEFORE_EPOCHS, Origin, type EpochConfig } from '../dist/replication/epoch.js';
import { lossOf } from '../dist/replication/explanations.js';
import { NodeState } from '../dist/replication/node-state.js';
import { Flag, type Report } from '../dist/replication/report.js';

const LISTED = [1, 2, 3];
const SPARE = 1001;
const ring = { representative: 1, sequence: 9 };

function configOf(voters: readonly number[], epoch = 5, founded = 100): EpochConfig {
  const id = { ...BEFORE_EPOCHS, founded, epoch };
  return { id, source: 0, fork: 0, step: 1, minority: 0, members: voters, voters, next: [], delegations: [] };
}

function reportOf(flags: number, config?: EpochConfig, more: Partial<Report> = {}): Report {
  return {
    ...{ ring, incarnation: 1, saved: 0, wall: 0, listed: LISTED },
    flags: Flag.quorate | flags,
    version: config ? [{ id: config.id, origin: Origin.memory, position: 0 }] : [],
    config: config ? [config] : [],
    ...more,
  };
}

/** @param members the ring, with the nodes that lack the engine */
function decide(members: readonly number[], byNode: Record<number, Report>): EpochDecision {
  const reports = new Map(Object.entries(byNode).map(([node, report]) => [Number(node), report]));
  const peers = { corosync: [], suspended: [], retired: [] };
  const round = { view: { ring, members }, speakers: [...reports.keys()], reports, winner: undefined };
  return new EpochDecision({ ...round, ...peers });
}

describe('the vote of a spare that has moved up', () => {
  const config = configOf([SPARE]);
  const moved = reportOf(Flag.discovers | Flag.moved, config, { formerId: SPARE });
  const empty = reportOf(Flag.discovers);

  it('begins an epoch while a listed node is absent, which a learner does not', () => {
    assert.equal(decide([1, 2], { 1: moved }).reason, 'continued');
    assert.equal(decide([1, 2], { 1: reportOf(Flag.discovers, config) }).reason, undefined);
  });

  it('confirms that epoch once its process has saved it, and the voters then change to the new id', () => {
    const decision = decide([1, 2, 1002], { 1: moved, 1002: empty });
    assert.equal(decision.writable, false);
    decision.take(1, { ...moved, saved: 1 });
    assert.deepEqual([decision.writable, decision.config!.next], [true, [1]]);
  });

  it('does not count after an epoch that its process has missed', () => {
    const later = reportOf(Flag.discovers, configOf([SPARE], 6));
    assert.equal(decide([1, 2], { 1: moved, 2: later }).reason, undefined);
    assert.equal(decide([1, 2], { 1: moved, 2: reportOf(Flag.discovers, config) }).reason, 'continued');
  });

  it('does not count if a member has no discovery', () =>
    assert.equal(decide([1, 2], { 1: moved, 2: reportOf(0) }).reason, undefined));

  it('ends when an epoch admits another process under the former id, and not before', () => {
    const formerIdAfter = (decision: EpochDecision): number | undefined => {
      const node = new NodeState(false);
      node.import({ config, version: moved.version[0], used: true, formerId: SPARE, lastEpoch: 5 });
      node.follow(decision, 1);
      return node.formerId;
    };
    assert.equal(formerIdAfter(decide([1, 2, SPARE], { 1: moved, [SPARE]: empty })), undefined);
    assert.equal(formerIdAfter(decide([1, 2, 1002], { 1: moved, 1002: empty })), SPARE);
  });
});

describe('a spare that is absent', () => {
  const ALL = Flag.discovers | Flag.allPresent;
  const sighted = { listed: [...LISTED, SPARE] };

  it('holds up the founding of its engine until discovery has given it up, which is logged as a loss', () => {
    assert.equal(decide(LISTED, { 1: reportOf(Flag.discovers, undefined, sighted) }).reason, undefined);
    const decision = decide(LISTED, { 1: reportOf(ALL, undefined, sighted) });
    assert.equal(decision.reason, 'founded');
    assert.match(lossOf(decision)!, /node 1001/);
    assert.equal(lossOf(decide(LISTED, { 1: reportOf(ALL) })), undefined);
  });

  it('is given up only if all members say so', () => {
    const [first, config] = [reportOf(ALL, configOf([SPARE])), configOf([SPARE])];
    assert.equal(decide(LISTED, { 1: first, 2: reportOf(Flag.discovers, config) }).reason, undefined);
    assert.equal(decide(LISTED, { 1: first, 2: reportOf(ALL, config) }).reason, 'continued');
  });

  it('is awaited by a founding, even if nobody has seen it, until the timeout', () => {
    assert.equal(decide(LISTED, { 1: reportOf(Flag.discovers) }).reason, undefined);
    assert.equal(decide(LISTED, { 1: reportOf(Flag.discovers | Flag.timedOut) }).reason, 'founded');
    assert.equal(decide(LISTED, { 1: reportOf(0) }).reason, 'founded');
  });

  it('is awaited by learners only during the rollout of their engine', () => {
    const reason = (voters: readonly number[]): string | undefined => {
      const report = reportOf(Flag.discovers, configOf(voters));
      return decide(LISTED, { 1: report, 2: report, 3: report }).reason;
    };
    assert.deepEqual([reason([1, 2]), reason(LISTED)], [undefined, 'continued']);
  });
});

describe('an older history beside the writes of a younger one', () => {
  function winner(voters: readonly number[], flags: number, flagsOfYounger = flags | Flag.used): string {
    const reports = new Map([
      [SPARE, reportOf(flags | Flag.used, configOf(voters))],
      [1002, reportOf(flagsOfYounger, configOf([1002], 7, 200))],
    ]);
    const ranked = [...reports.keys()].map((node) => ({
      node,
      side: { agreed: ring, lowest: node, size: 1 },
    }));
    return resolve(ranked, reports).winner.node === SPARE ? 'older' : 'younger';
  }

  it('loses with discovery until each listed node has run its engine', () =>
    assert.deepEqual(
      [[SPARE], [1, 2], LISTED].map((voters) => winner(voters, Flag.discovers)),
      ['younger', 'younger', 'older'],
    ));

  it('wins if the younger one has no writes', () =>
    assert.equal(winner([SPARE], Flag.discovers, Flag.discovers), 'older'));

  it('wins without discovery, also if only one member lacks it', () =>
    assert.deepEqual([winner([SPARE], 0), winner([SPARE], Flag.discovers, Flag.used)], ['older', 'older']));
});

describe('two histories of a rollout, of which the earlier one was founded by a clock that is ahead', () => {
  const USED = Flag.discovers | Flag.used;

  function winner(flagsOfEarlier: number, flagsOfLater: number, voters = [SPARE]): string {
    const reports = new Map([
      [1002, reportOf(flagsOfLater, configOf([1002], 7, 100))],
      [SPARE, reportOf(flagsOfEarlier, configOf(voters, 5, 200))],
    ]);
    const ranked = [...reports.keys()].map((node) => ({
      node,
      side: { agreed: ring, lowest: node, size: 1 },
    }));
    return resolve(ranked, reports).winner.node === SPARE ? 'earlier' : 'later';
  }

  it('are compared by their epochs', () => assert.equal(winner(USED, USED), 'later'));

  it('leave the earlier one if only it has writes, or if its rollout is complete', () =>
    assert.deepEqual([winner(USED, USED & ~Flag.used), winner(USED, USED, LISTED)], ['earlier', 'earlier']));
});
