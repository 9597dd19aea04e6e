import assert from 'node:assert/strict';
import { CsError, value, type Codec, type RingId } from '@coterie/sdk';
import { type FakeClient } from '@coterie/test-support';
import * as lib from '../dist/votequorum-wire.js';
import { VoteRequest } from '../dist/votequorum-wire.js';
import { Lab, type LabNode } from './lab.js';

class Device {
  readonly client: FakeClient;
  constructor(
    private readonly lab: Lab,
    private readonly node: LabNode,
    private readonly name = 'QD',
  ) {
    this.client = node.connect('votequorum');
  }

  register(): number {
    return this.ask(VoteRequest.deviceRegister, lib.NamedDevice, { name: this.name });
  }
  unregister(): number {
    return this.ask(VoteRequest.deviceUnregister, lib.NamedDevice, { name: this.name });
  }
  poll(castVote: number, ring: RingId = this.node.ring!.id): number {
    return this.ask(VoteRequest.devicePoll, lib.DevicePoll, { name: this.name, castVote, ring });
  }
  masterWins(allow: number): number {
    return this.ask(VoteRequest.deviceMasterWins, lib.DeviceMasterWins, { name: this.name, allow });
  }
  private ask<T>(id: number, codec: Codec<T>, value: T): number {
    this.node.request('votequorum', this.client, id, codec, value);
    this.lab.settle();
    return this.client.answer().error;
  }
}

/** Two nodes and a device with one vote, which makes three votes. */
function pair(): Lab {
  const lab = new Lab({ votes: [1, 1], settings: { 'device.model': value.string('net') } });
  lab.form([1, 2]);
  return lab;
}

describe('quorum device', () => {
  it('is among the counted votes while it is registered', () => {
    const lab = pair();
    const { primary } = lab.node(2);
    const members = new Map([
      [1, 1],
      [2, 1],
    ]);
    const counts = { expected: 3, highestExpected: 3, total: 2, needed: 2, members };
    const votes = { ...counts, device: undefined, byMajority: false };
    assert.deepEqual(primary.countVotes?.(), votes);
    const device = new Device(lab, lab.node(2));
    device.register();
    device.poll(1);
    assert.deepEqual(primary.countVotes?.(), { ...votes, total: 3, device: 1 });
  });

  it('adds its vote to the side on which it polls', () => {
    const lab = pair();
    const device = new Device(lab, lab.node(2));
    assert.equal(device.poll(1), CsError.NOT_EXIST);
    assert.equal(device.register(), CsError.OK);
    assert.equal(device.register(), CsError.OK);
    assert.equal(device.poll(1, { representative: 1, sequence: 1 }), CsError.MESSAGE_ERROR);
    assert.equal(device.poll(1), CsError.OK);
    assert.equal(lab.node(1).dump().device.name, 'QD');
    const ring = lab.install([2]);
    assert.equal(lab.node(2).votequorum.sync.process(), 'again', 'synchronisation waits for a poll');
    assert.equal(device.poll(1, ring.id), CsError.OK);
    lab.complete(ring);
    lab.form([1]);
    assert.deepEqual(lab.quorate(), [2]);
  });

  it('counts as lost if it does not poll in time', () => {
    const lab = pair();
    const device = new Device(lab, lab.node(2));
    device.register();
    device.poll(1);
    assert.equal(lab.node(2).dump().totalVotes, 3);
    lab.advance(10_000);
    assert.equal(lab.node(2).dump().totalVotes, 2);
    assert.match(
      lab
        .node(2)
        .logger.lines.map(({ message }) => message)
        .join('\n'),
      /quorum device "QD" timed out: it has stopped polling/,
    );
  });

  it('can continue polling after it was removed from the configuration', () => {
    const lab = pair();
    const device = new Device(lab, lab.node(2));
    device.register();
    lab.node(2).database.delete('quorum.device.model');
    lab.settle();
    assert.equal(device.poll(1), CsError.OK);
    lab.advance(9_999);
    assert.deepEqual(
      lab.node(2).logger.lines.filter(({ message }) => message.includes('did not poll')),
      [],
    );
    lab.install([2]);
    lab.advance(29_999);
    assert.equal(lab.node(2).votequorum.sync.process(), 'again');
  });

  it('delays synchronisation by sync_timeout at most', () => {
    const lab = pair();
    const device = new Device(lab, lab.node(2));
    device.register();
    device.poll(1);
    const ring = lab.install([2]);
    assert.equal(lab.node(2).votequorum.sync.process(), 'again');
    lab.node(2).timers.advance(30_000);
    lab.complete(ring);
    assert.equal(lab.node(2).quorate, false);
  });

  for (const diesAt of [0, 15_000]) {
    it(`gets no sync_timeout if its client disconnects ${diesAt} ms after a poll`, () => {
      const lab = pair();
      const { votequorum, timers } = lab.node(2);
      const device = new Device(lab, lab.node(2));
      device.register();
      device.poll(1);
      lab.install([2]);
      timers.advance(diesAt);
      assert.equal(votequorum.sync.process(), 'again');
      votequorum.onDisconnect(device.client);
      timers.advance(Math.max(0, 10_000 - diesAt));
      assert.equal(votequorum.sync.process(), 'done');
    });
  }

  it('lets the other node stop only while it casts its vote', () => {
    const lab = pair();
    const device = new Device(lab, lab.node(2));
    device.register();
    for (const vote of [0, 1]) {
      device.poll(vote);
      assert.equal(lab.node(2).primary.quorateWithout?.([1]), vote === 1);
    }
  });

  it('has one name in the whole cluster', () => {
    const lab = pair();
    assert.equal(new Device(lab, lab.node(1)).register(), CsError.OK);
    assert.equal(new Device(lab, lab.node(2), 'other').register(), CsError.EXIST);
    const second = new Device(lab, lab.node(2));
    assert.equal(second.register(), CsError.OK);
    assert.equal(second.unregister(), CsError.OK);
    assert.equal(lab.node(1).dump().device.name, 'QD');
    assert.equal(second.unregister(), CsError.NOT_EXIST);
  });

  it('cannot register while the configuration contradicts it', () => {
    const lab = pair();
    lab.node(1).database.set('quorum.two_node', value.u8(1));
    lab.settle();
    const device = new Device(lab, lab.node(1));
    assert.equal(device.register(), CsError.ACCESS);
    assert.equal(device.masterWins(1), CsError.ACCESS);
  });

  it('is not registered if its client has disconnected in the meantime', () => {
    const lab = pair();
    const node = lab.node(1);
    const client = node.connect('votequorum');
    node.request('votequorum', client, VoteRequest.deviceRegister, lib.NamedDevice, { name: 'QD' });
    node.votequorum.onDisconnect(client);
    lab.settle();
    assert.deepEqual(client.take(), []);
    assert.equal(new Device(lab, node).register(), CsError.OK);
  });
});
