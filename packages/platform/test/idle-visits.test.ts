import assert from 'node:assert/strict';
import { IdleVisits } from '@coterie/platform';
import { PacketType } from '@coterie/totem/internal';

describe('idle visits', () => {
  it('are the tokens from the fourth after a message on', () => {
    const visits = new IdleVisits();
    const receive = (type: PacketType, times: number): void => {
      for (let i = 0; i < times; i++) visits.received('operational', type);
    };
    for (let message = 0; message < 10; message++) {
      visits.delivered();
      receive(PacketType.orfToken, 3);
    }
    receive(PacketType.join, 10);
    assert.equal(visits.count[0], 0);
    receive(PacketType.orfToken, 5);
    assert.equal(visits.count[0], 5);
    assert.equal(visits.count[1], 45, 'all packets');
  });
});
