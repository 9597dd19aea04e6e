import assert from 'node:assert/strict';
import { SlabPool } from '@coterie/contract';
import { MCAST_SIZE, PacketRef, ProcessGroups } from '@coterie/totem/internal';

const NET_MTU = 400;

/** A member of a ring: what it hears in the group `all`, where a message is for all members or for none. */
class Member {
  readonly heard: string[] = [];
  readonly groups: ProcessGroups;

  constructor(readonly id: number) {
    this.groups = new ProcessGroups(id, NET_MTU, new SlabPool(100_000, 4));
    const deliver = (_: number, view: DataView, offset: number, length: number) =>
      void this.heard.push(`${view.getUint8(offset)}:${length}`);
    this.groups.join('all', deliver, true);
  }

  say(value: number, length: number): void {
    assert.ok(this.groups.multicast('all', new Uint8Array(0), new Uint8Array(length).fill(value)));
  }

  /** Sends the next packets of this member to all `members`. */
  send(count: number, members: readonly Member[]): void {
    this.groups.flush();
    const packet = new PacketRef();
    for (let i = 0; i < count && this.groups.sendQueue.shift(packet); i++) {
      const { slab, offset, length } = packet;
      for (const { groups } of members)
        groups.deliver(this.id, slab!.view, offset + MCAST_SIZE, length - MCAST_SIZE);
      slab!.release();
    }
  }
}

/** Installs a ring on which nothing has to be synchronised. */
function ring(members: readonly Member[]): void {
  for (const { groups } of members) {
    groups.awaitSynchronised();
    groups.transitional();
    groups.contributed();
    groups.synchronised();
  }
}

describe('a message that a change of the ring has cut', () => {
  for (const sent of [1, 2, 7]) {
    it(`is sent again, ahead of later ones (${sent} packets sent before)`, () => {
      const [old, sender, joiner] = [new Member(1), new Member(2), new Member(3)];
      ring([old, sender]);
      sender.say(1, 3000);
      for (const value of [2, 3]) sender.say(value, 50);
      sender.send(sent, [old, sender]);
      ring([old, sender, joiner]);
      sender.send(Infinity, [old, sender, joiner]);
      for (const { heard } of [old, sender, joiner]) assert.deepEqual(heard, ['1:3000', '2:50', '3:50']);
    });
  }

  it('comes once when the ring changes again before, while and after its end is sent', () => {
    for (let first = 1; first < 8; first++) {
      for (let second = 0; second < 20; second++) {
        const members = [new Member(1), new Member(2), new Member(3)];
        const [old, sender] = members as [Member, Member, Member];
        ring([old, sender]);
        sender.say(1, 3000);
        sender.say(2, 3000);
        sender.send(first, [old, sender]);
        ring(members);
        sender.send(second, members);
        ring(members);
        sender.send(Infinity, members);
        for (const { heard } of members) assert.deepEqual(heard, ['1:3000', '2:3000'], `${first} ${second}`);
      }
    }
  });
});
