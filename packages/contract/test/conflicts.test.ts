import assert from 'node:assert/strict';
import { resolve, type Conflict } from '../dist/replication/conflicts.js';
import { Flag, type Report } from '../dist/replication/report.js';
import type { Side } from '../dist/replication/sides.js';
import { configOf } from './epoch-config.js';
import { RING, holderOf, idOf, logOf, reportOf, versionOf } from './epoch-reports.js';

type Member = Report & { readonly side?: Partial<Side> };

const DURABLE = Flag.used | Flag.durable;
const ALL = [1, 2, 3];

/** A member of the history that was founded at this time. */
function of(founded: number, flags: number, parts: Partial<Report> = {}, epoch: number = 5): Report {
  return holderOf(configOf({ id: idOf(epoch, founded), members: ALL, voters: ALL }), flags, parts);
}

/** @param members each on a side of its own, and best first unless `order` has their ids */
function outcome(
  members: readonly Member[],
  order: readonly number[] = members.map((_, at) => at + 1),
): { winner: number; conflict?: Conflict } {
  const side = (node: number): Side => ({ agreed: RING, lowest: node, size: 1, ...members[node - 1]!.side });
  const { winner, ...rest } = resolve(
    order.map((node) => ({ node, side: side(node) })),
    new Map(members.map((member, at) => [at + 1, member])),
  );
  return { winner: winner.node, ...rest };
}

function replaces(first: Member, second: Member): boolean {
  const { winner, conflict } = outcome([first, second]);
  return winner === 1 && conflict === undefined;
}

describe('A state that meets another of its history', () => {
  const at = (epoch: number, log?: Report['log'], flags: number = 0): Report =>
    of(100, DURABLE | flags, log && { log }, epoch);

  it('replaces it only if it has the last acknowledged write', () => {
    assert.equal(replaces(at(6, logOf(3)), at(5, logOf(4, 3))), true);
    assert.deepEqual(outcome([at(6, logOf(3)), at(5, logOf(4, 4))]), { winner: 2 });
  });

  it('may drop a write that is not known to be acknowledged only if it ranks as high', () => {
    assert.equal(replaces(at(5, logOf(3)), at(5, logOf(4, 3))), true);
    assert.equal(replaces(at(4, logOf(3)), at(5, logOf(4, 3))), false);
    assert.equal(replaces(at(4, logOf(4)), at(5, logOf(4, 3))), true);
  });

  it('replaces writes from before its log only if it ranks as high, and no ring has excluded their member', () => {
    const short = { ...logOf(1, 1, 7), since: 7 };
    assert.equal(replaces(at(6, short), at(5, logOf(4))), true);
    assert.equal(replaces(at(4, short), at(5, logOf(4))), false);
    assert.equal(replaces(at(6, short), at(5, logOf(4), Flag.excluded)), false);
    assert.equal(replaces(at(6, logOf(4)), at(5, logOf(4), Flag.excluded)), true);
  });

  it('replaces a state without a log, whatever their ranks', () =>
    assert.deepEqual([replaces(at(6), at(5)), replaces(at(4), at(5))], [true, true]));

  it('replaces acknowledged writes after more forces than that state has seen', () => {
    const after = (forces: number): boolean =>
      replaces(at(6, { ...logOf(3), forces }), at(5, { ...logOf(4), forces: 1 }));
    assert.deepEqual([0, 1, 2].map(after), [false, false, true]);
  });

  it('replaces one of its own side, and one without changes', () => {
    const beside = (side: Partial<Side>): boolean => replaces(at(6, logOf(3)), { ...at(5, logOf(4)), side });
    assert.deepEqual([{ lowest: 1 }, { size: 0 }, {}].map(beside), [true, true, false]);
  });
});

describe('A state that meets one of another history', () => {
  it('never replaces a durable one', () =>
    assert.deepEqual(
      [Flag.used, Flag.durable].map((flags) => replaces(of(100, Flag.used), of(200, flags))),
      [true, false],
    ));

  it('replaces no writes in memory if it is durable itself', () => {
    assert.equal(replaces(of(100, DURABLE), of(200, Flag.used)), false);
    assert.equal(replaces(of(100, DURABLE), of(200, 0)), true);
    assert.equal(replaces(of(100, DURABLE), { ...of(200, Flag.used), side: { size: 0 } }), true);
  });

  it('replaces one whose member has joined it already, unless the old log has a write', () => {
    const joined = (parts: Partial<Report>): boolean =>
      replaces(of(100, DURABLE), of(100, DURABLE, { version: [versionOf(idOf(5, 200))], ...parts }));
    assert.deepEqual([{}, { log: logOf(0) }, { log: logOf(1) }].map(joined), [true, true, false]);
  });

  it('yields to writes if no listed node has had it, unless that holds for both', () => {
    const had = (founded: number, members: readonly number[], flags: number = 0): Report =>
      holderOf(configOf({ id: idOf(5, founded), members }), Flag.used | flags);
    assert.equal(replaces(had(100, [4]), had(200, [1])), false);
    assert.equal(replaces(had(100, [4]), had(200, [5])), true);
    assert.equal(replaces(had(100, [2]), had(200, [1])), true);
  });

  it('yields with discovery only to a history with a later epoch', () => {
    const rollingOut = (founded: number): Report =>
      holderOf(
        configOf({ id: idOf(founded, founded), members: [1], voters: [1] }),
        Flag.used | Flag.discovers,
      );
    assert.equal(replaces(rollingOut(100), rollingOut(200)), false);
    assert.equal(replaces(rollingOut(200), rollingOut(100)), true);
    assert.equal(replaces(reportOf({ flags: Flag.discovers }), rollingOut(100)), true);
  });
});

describe('A member without a state', () => {
  const emptied = (founded: number): Report => of(founded, DURABLE, { version: [] });

  it('follows any state, whatever its flags', () =>
    assert.equal(replaces(of(100, DURABLE), reportOf({ flags: DURABLE })), true));

  it('follows another such member of any history, but no state of another durable history', () => {
    assert.equal(replaces(emptied(100), emptied(200)), true);
    assert.equal(replaces(of(100, DURABLE), emptied(200)), false);
  });

  it('replaces no durable state', () => {
    assert.deepEqual(outcome([reportOf(), of(100, DURABLE)]), { winner: 2 });
    assert.deepEqual(outcome([emptied(100), of(100, DURABLE)]), { winner: 2 });
  });

  it('wins only if it ranks first', () => {
    const members = [of(100, DURABLE, { config: [] }), emptied(200)];
    const unused = [of(100, 0), emptied(200)];
    assert.equal(outcome(members).winner, 1);
    assert.deepEqual([outcome(unused).winner, outcome(unused, [2, 1])], [1, { winner: 2 }]);
  });
});

describe('A conflict of durable histories', () => {
  it('is won by a majority of the listed nodes, whatever its rank, and excludes only the others', () =>
    assert.deepEqual(outcome([of(100, DURABLE), of(200, DURABLE), of(200, DURABLE)], [1, 3, 2]), {
      winner: 3,
      conflict: { supporters: [2, 3], others: [1], excluded: [1] },
    }));

  it('excludes all members without a majority, to which an empty member does not count', () =>
    assert.deepEqual(outcome([of(100, DURABLE), of(200, DURABLE), reportOf()]), {
      winner: 1,
      conflict: { supporters: [1], others: [2], excluded: ALL },
    }));

  it('excludes all members if two states have a majority each', () => {
    const forked = (ring: number): Report => {
      const own = logOf(1, 1, ring);
      return of(100, DURABLE, { log: { ...own, rings: [...logOf(1).rings, ...own.rings] } });
    };
    assert.deepEqual(outcome([forked(6), forked(7), of(100, DURABLE, { log: logOf(1) })]).conflict, {
      supporters: [1, 3],
      others: [2],
      excluded: ALL,
    });
  });
});
