import assert from 'node:assert/strict';
import type { SyncView } from '../dist/ports/cluster.js';
import { Election, included, type Ballots, type Candidate } from '../dist/replication/election.js';
import { Flag, type Report } from '../dist/replication/report.js';
import { configOf } from './epoch-config.js';
import { RING, holderOf, idOf, logOf, reportOf, versionOf } from './epoch-reports.js';

/** What a member announces and reports. */
interface Entry {
  readonly size?: number;
  readonly quorateIn?: number;
  readonly behind?: number;
  readonly report?: Report;
}

function candidateOf(node: number, { size = 1, quorateIn = 0, behind = 0 }: Entry = {}): Candidate {
  return { node, side: { agreed: RING, lowest: node, size }, quorateIn, behind, time: 0 };
}

/** The election of node 1, after these announcements of nodes 1, 2 and so on. */
function electionOf(entries: readonly Entry[] = [], ballots: Partial<Ballots> = {}): Election<Candidate> {
  const reports = new Map(entries.flatMap(({ report }, at) => (report ? [[at + 1, report] as const] : [])));
  const election = new Election(1, { reports, matchesLogs: true, ...ballots });
  election.candidates = entries.map((entry, at) => candidateOf(at + 1, entry));
  return election;
}

function viewOf(members: readonly number[], transitional: readonly number[]): SyncView {
  return { ring: RING, members, transitional };
}

/** A report of this epoch, whose log has so many writes that are not known to be acknowledged. */
function at(epoch: number, writes: number = 0): Report {
  return reportOf({ version: [versionOf(idOf(epoch))], log: logOf(writes, 0) });
}

describe("A member's side in an election", () => {
  it('has a size only if its state has changed', () => {
    const election = electionOf();
    const agreed = { representative: 0, sequence: 0 };
    assert.deepEqual(election.side, { agreed, lowest: 1, size: 0 });
    election.adopt({ ring: RING, members: [1, 2] });
    assert.equal(election.side.size, 0);
    election.changed = true;
    assert.deepEqual(election.side, { agreed: RING, lowest: 1, size: 2 });
  });

  it('is the member alone after it has loaded a state', () => {
    const election = electionOf();
    election.loaded();
    election.begin(viewOf([1, 2], []));
    assert.equal(election.side.size, 1);
  });

  it('keeps only those that have stayed together through all ring changes since they agreed', () => {
    const election = new Election(3, { reports: new Map(), matchesLogs: true });
    election.changed = true;
    election.adopt({ ring: RING, members: [1, 2, 3] });
    election.begin(viewOf([2, 3], [2, 3]));
    election.begin(viewOf([1, 2, 3], [1, 2, 3]));
    assert.deepEqual(election.side, { agreed: RING, lowest: 2, size: 2 });
  });
});

describe('An election', () => {
  it('is needed only while a ring has a member that has not stayed with this one', () => {
    const election = electionOf();
    const isNeeded = (members: readonly number[], transitional: readonly number[]): boolean => {
      election.begin(viewOf(members, transitional));
      return election.isNeeded;
    };
    assert.deepEqual([election.isNeeded, isNeeded([1], [])], [false, false]);
    election.adopt({ ring: RING, members: [1, 2, 3] });
    assert.deepEqual([isNeeded([1, 2], [1, 2]), isNeeded([1, 2], [1])], [false, true]);
  });

  it('sends one announcement for each ring, and tries again while the queue is full', () => {
    const election = electionOf();
    const results = [false, true, true];
    const announce = (): [boolean, number] => [election.announce(() => results.shift()!), results.length];
    assert.deepEqual(
      [announce(), announce()],
      [
        [false, 2],
        [false, 1],
      ],
    );
    election.candidates.push(candidateOf(2));
    assert.deepEqual(announce(), [false, 1]);
    election.candidates.push(candidateOf(1));
    assert.deepEqual(announce(), [true, 1]);
    election.begin(viewOf([1, 2], [1]));
    assert.deepEqual([announce(), election.candidates], [[false, 0], []]);
  });

  it('is about the ring of its view only, until it ends', () => {
    const election = electionOf();
    election.begin(viewOf([1, 2], [1]));
    assert.deepEqual([election.isAbout(RING), election.isAbout({ ...RING, sequence: 8 })], [true, false]);
    election.end();
    assert.equal(election.isAbout(RING), false);
  });

  it('has no winner without a candidate that has reported', () => {
    assert.deepEqual(electionOf([{}]).decide(), { winner: undefined });
    assert.equal(electionOf([{ size: 2 }, { report: at(5) }]).decide().winner?.node, 2);
  });

  it('leaves the members out of the ring that a conflict excludes', () => {
    const of = (founded: number): Entry => ({
      report: holderOf(configOf({ id: idOf(5, founded) }), Flag.durable),
    });
    const view = { ring: RING, members: [1, 2, 3] };
    const members = (...entries: Entry[]): readonly number[] =>
      included(view, electionOf(entries).decide()).members;
    assert.deepEqual(members(of(100), of(200), of(200)), [2, 3]);
    assert.deepEqual(members(of(200), of(200), of(200)), [1, 2, 3]);
  });
});

describe('The ranking of states', () => {
  const BOTH = ['log', 'quorum'];

  /** The rankings under which `one` beats `other`, with either of the node ids. */
  function winsBy(one: Entry, other: Entry): string[] {
    const winner = (ranking: string, entries: Entry[]): number | undefined => {
      const reported = entries.map((entry) => ({ report: at(5), ...entry }));
      return electionOf(reported, { matchesLogs: ranking === 'log' }).decide().winner?.node;
    };
    return BOTH.filter(
      (ranking) => winner(ranking, [one, other]) === 1 && winner(ranking, [other, one]) === 2,
    );
  }

  it('puts a side with changes before one without', () =>
    assert.equal(winsBy({}, { size: 0, quorateIn: 9, report: at(6) }).length, 2));

  it('then prefers the later version, if all members report one', () =>
    assert.deepEqual(winsBy({ report: at(6), behind: 1 }, { size: 2, quorateIn: 9 }), ['log']));

  it('then the later quorum', () =>
    assert.deepEqual(winsBy({ quorateIn: 9, behind: 1 }, { size: 2, quorateIn: 8, report: at(5, 1) }), BOTH));

  it('then a member that awaits no later state', () =>
    assert.deepEqual(winsBy({}, { size: 2, behind: 1, report: at(5, 1) }), BOTH));

  it('then the longer log, if all members match logs', () =>
    assert.deepEqual(winsBy({ report: at(5, 2) }, { size: 2, report: at(5, 1) }), ['log']));

  it('and at last the larger side', () =>
    assert.equal(winsBy({ size: 2, behind: 1 }, { behind: 1 }).length, 2));
});

describe('The contenders of an election', () => {
  const contenders = (...entries: Entry[]): number[] => {
    const nodes = electionOf(entries).contenders.flatMap((candidate) => candidate?.node ?? []);
    return [...new Set(nodes)].sort((a, b) => a - b);
  };
  const of = (founded: number, epoch: number, members: readonly number[] = [1]): Entry => ({
    report: holderOf(configOf({ id: idOf(epoch, founded), members })),
  });

  it('are the leaders of both rankings', () => {
    const entries = [{ report: at(4) }, { size: 3 }, { quorateIn: 9 }, { size: 2, report: at(5) }];
    assert.deepEqual(contenders(...entries, { report: at(5, 1) }, {}), [3, 5]);
    assert.deepEqual(contenders({}, { report: at(4) }), [1, 2]);
  });

  it('include the leader of each history', () =>
    assert.deepEqual(
      contenders(of(100, 5), of(200, 5), of(200, 7), of(200, 6), { report: reportOf() }),
      [1, 3],
    ));

  it('include the best state that a listed node has had', () =>
    assert.deepEqual(contenders(of(100, 7, [4]), of(100, 5), of(100, 6)), [1, 3]));
});
