import assert from 'node:assert/strict';
import { Origin } from '../dist/replication/epoch.js';
import { EpochTracker } from '../dist/replication/epoch-tracker.js';
import { lossOf } from '../dist/replication/explanations.js';

describe('A new epoch', () => {
  const PARTIAL = { id: { epoch: 4 }, origin: Origin.partialDisk };
  const loss = (reason: string, more: object = {}, recoversOmitted?: boolean): string | undefined =>
    lossOf({ reason, absent: [], missed: [], some: () => false, ...more } as never, recoversOmitted);

  it('reports what was only in memory as lost, unless the engine recovers it or every node is present', () => {
    const decision = { source: PARTIAL, absent: [3] };
    assert.match(loss('continued', decision)!, /^goes on from the disks without node 3: /);
    assert.equal(loss('continued', decision, true), undefined);
    assert.equal(loss('continued', { source: PARTIAL }), undefined);
    assert.equal(loss('continued', { ...decision, source: { origin: Origin.disk } }), undefined);
  });

  it('always reports a loss if it was forced', () => {
    assert.equal(loss('forced', { source: PARTIAL }, true), 'forced on: it goes on from epoch 4');
    assert.equal(loss('forced', { absent: [2, 3] }), 'forced on without nodes 2 3: it begins empty');
  });

  it('reports a loss after discovery has given up a node that may have had writes', () => {
    assert.match(loss('founded', { missed: [3] })!, /^discovery has given up node 3/);
    assert.equal(loss('founded', { missed: [3], absent: [3], mayHaveMissedEpochs: true }), undefined);
    assert.match(loss('continued', { mayHaveMissedEpochs: true })!, /^discovery has given up replicas/);
    assert.equal(loss('continued', { missed: [3], some: () => true }), undefined);
  });

  it('reports a loss after a reset only if the state had been used', () => {
    assert.match(loss('reset', { some: () => true })!, /^no member has its latest state/);
    assert.equal(loss('reset'), undefined);
  });
});

describe('A node without a quorum provider', () => {
  it('is asked for one by a state with epochs, but not by a merged state', () => {
    const asked: boolean[] = [];
    for (const governed of [true, false]) {
      const agreement = { requireProvider: () => void asked.push(governed) };
      new EpochTracker({} as never, {}).connect({ agreement } as never, governed);
    }
    assert.deepEqual(asked, [true]);
  });
});
