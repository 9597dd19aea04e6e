import assert from 'node:assert/strict';
import type { Timer } from '../dist/ports/runtime.js';
import { DurableAcks } from '../dist/replication/durable-acks.js';
import { resolve } from '../dist/replication/conflicts.js';
import { EpochDecision } from '../dist/replication/epoch-decision.js';
import { BEFORE_EPOCHS, Origin } from '../dist/replication/epoch.js';
import { Flag, type Report } from '../dist/replication/report.js';

const ALL = [1, 2, 3];
const ring = { representative: 1, sequence: 9 };
const id = { ...BEFORE_EPOCHS, founded: 1000, epoch: 5 };
const config = {
  id,
  source: 0,
  fork: 0,
  step: 1,
  minority: 0,
  members: [1],
  voters: [1],
  next: [],
  delegations: [],
};
const empty: Report = {
  ring,
  incarnation: 1,
  flags: Flag.quorate,
  saved: 0,
  wall: 0,
  listed: ALL,
  version: [],
  config: [],
};

/** Nodes 2 and 3 join node 1. The result lets nodes save a step, and returns the next voters. */
function grow(): (step: number, nodes: readonly number[]) => readonly number[] {
  const first: Report = {
    ...empty,
    flags: Flag.quorate | Flag.votes | Flag.durable,
    version: [{ id, origin: Origin.memory, position: 0 }],
    config: [config],
  };
  const reports = new Map(ALL.map((node) => [node, node === 1 ? first : empty]));
  const view = { ring, members: ALL, joined: [2, 3], left: [] };
  const decision = new EpochDecision({
    view,
    speakers: ALL,
    reports,
    winner: { node: 1, quorateIn: 5 },
    corosync: [],
    suspended: [],
    retired: [],
  });
  return (saved, nodes) => {
    for (const node of nodes) decision.take(node, { ...reports.get(node)!, saved });
    return decision.config!.next;
  };
}

describe('joint consensus', () => {
  it('begins when a majority of the next voters has caught up', () => {
    const save = grow();
    assert.deepEqual([save(1, ALL), save(2, [1]), save(2, [3])], [[], [], ALL]);
  });

  it('holds back an acknowledgement, which then needs no further report', () => {
    const due = new Map<number, () => void>();
    const timer = (expire: () => void): Timer => ({
      running: false,
      start: (ms) => void due.set(ms, expire),
      stop() {},
    });
    let held = true;
    const acks = new DurableAcks(
      { timer },
      () => [1],
      () => true,
      () => undefined,
      () => held,
    );
    const told: boolean[] = [];
    acks.wait(1, (stored) => told.push(stored));
    acks.heard(1, 1);
    assert.deepEqual(told, []);
    held = false;
    due.get(Math.min(...due.keys()))!();
    assert.deepEqual(told, [true]);
  });
});

describe('the first voters of an engine that only non-voters run', () => {
  function found(corosync: readonly number[] = []): readonly number[] {
    const view = { ring, members: [...ALL, 4, 5], joined: [], left: [] };
    const reports = new Map([
      [4, empty],
      [5, empty],
    ]);
    const peers = { corosync, suspended: [], retired: [] };
    return new EpochDecision({ view, speakers: [4, 5], reports, winner: undefined, ...peers }).config!.voters;
  }

  it('are those nodes', () => assert.deepEqual(found(), [4, 5]));

  it('are the listed nodes if all of them run corosync', () => assert.deepEqual(found(ALL), ALL));
});

describe('the older state of a non-voter beside the writes of a voter', () => {
  function winner(members: readonly number[]): number {
    const report = (founded: number, epoch: readonly number[]): Report => ({
      ...empty,
      flags: empty.flags | Flag.used,
      version: [{ id: { ...config.id, founded }, position: 0, origin: Origin.memory }],
      config: [{ ...config, id: { ...config.id, founded }, members: epoch }],
    });
    const reports = new Map([
      [4, report(100, members)],
      [1, report(200, [1])],
    ]);
    const ranked = [4, 1].map((node) => ({ node, side: { agreed: ring, lowest: node, size: 1 } }));
    return resolve(ranked, reports).winner.node;
  }

  it('loses if no listed node has had it', () => assert.equal(winner([4]), 1));

  it('wins if a listed node has had it', () => assert.equal(winner([3, 4]), 4));
});
