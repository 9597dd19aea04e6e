import assert from 'node:assert/strict';
import { empty, value, type NodeId } from '@coterie/sdk';
import type { FakeClient } from '@coterie/test-support';
import { ExplanationText } from '../dist/explanation.js';
import { Model, QuorumEvent, QuorumRequest, Track, TrackFlags } from '../dist/quorum-wire.js';
import * as lib from '../dist/votequorum-wire.js';
import { VoteEvent, VoteRequest } from '../dist/votequorum-wire.js';
import { Lab, type LabNode } from './lab.js';

/** Where the body of a frame begins. Events about quorum begin with the verdict. */
const BODY = 24;

/** Clients of both services that track a node. */
class Trackers {
  private readonly quorum: FakeClient;
  private readonly votes: FakeClient;

  constructor(node: LabNode) {
    this.quorum = node.connect('quorum');
    node.request('quorum', this.quorum, QuorumRequest.modelType, Model, { model: 1 });
    node.request('quorum', this.quorum, QuorumRequest.trackStart, TrackFlags, { flags: Track.changesOnly });
    this.votes = node.connect('votequorum');
    const start = { context: 0n, flags: Track.changesOnly };
    node.request('votequorum', this.votes, VoteRequest.trackStart, lib.TrackStart, start);
    this.take();
  }

  /** The events since the last call, of the quorum service and of votequorum. */
  take(): [string[], string[]] {
    const events = (client: FakeClient, verdict: number): string[] =>
      client.take().map(({ id, view }) => (id === verdict ? `quorate ${view.getUint8(BODY)}` : 'nodes'));
    return [events(this.quorum, QuorumEvent.quorum), events(this.votes, VoteEvent.quorum)];
  }
}

function formed(votes: readonly number[], members: readonly NodeId[]): { lab: Lab; trackers: Trackers } {
  const lab = new Lab({ votes });
  lab.form(members);
  return { lab, trackers: new Trackers(lab.node(1)) };
}

const LOST = ['nodes', 'quorate 0'];

describe('a loss of quorum', () => {
  it('reaches programs when the ring is installed, and not again when it is synchronised', () => {
    const { lab, trackers } = formed([1, 1, 1, 1, 1], [1, 2, 3, 4, 5]);
    const ring = lab.install([1, 2]);
    assert.deepEqual(trackers.take(), [LOST, LOST]);
    assert.equal(lab.node(1).quorate, false);
    lab.complete(ring);
    assert.deepEqual(trackers.take(), [[], []]);
  });

  it('is not announced for a ring whose new members make up for the lost ones', () => {
    const { lab, trackers } = formed([1, 1, 1, 2], [1, 2, 3]);
    const ring = lab.install([1, 4]);
    assert.deepEqual(trackers.take(), [[], []]);
    lab.complete(ring);
    assert.equal(lab.node(1).quorate, true);
  });

  it('waits for a quorum device only if its vote can help', () => {
    for (const [left, quorate] of [
      [[1], false],
      [[1, 2], true],
    ] as const) {
      const settings = { 'device.model': value.string('net'), 'device.votes': value.u32(1) };
      const lab = new Lab({ votes: [1, 1, 1, 1], settings });
      lab.form([1, 2, 3, 4]);
      const node = lab.node(1);
      node.request('votequorum', node.connect('votequorum'), VoteRequest.deviceRegister, lib.NamedDevice, {
        name: 'QD',
      });
      lab.settle();
      lab.install(left);
      assert.equal(node.quorate, quorate, `nodes ${left.join(' ')}`);
    }
  });

  it('stands if the old ring finishes its synchronisation after the node was cut off, until the next ring decides', () => {
    const { lab, trackers } = formed([1, 1, 1], [1, 2, 3]);
    const node = lab.node(1);
    const ring = lab.install([1, 2]);
    assert.equal(node.forecast!.possible([1]), false);
    node.forecast!.resign([1]);
    assert.deepEqual(trackers.take(), [['quorate 0'], ['quorate 0']]);
    lab.complete(ring);
    assert.ok(!trackers.take().flat().includes('quorate 1'));

    const client = node.connect('quorum');
    node.request('quorum', client, QuorumRequest.explain, empty, undefined);
    const { view, size } = client.answer();
    const explained = ExplanationText.decode(view, BODY, size - BODY);
    assert.ok(explained.ok && !explained.value.quorate && explained.value.reason.includes('cut off'));

    lab.form([1, 2, 3]);
    const regained = ['nodes', 'quorate 1'];
    assert.deepEqual(trackers.take(), [regained, regained]);
  });
});
