import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { FakeRing } from './fake-ring.js';

describe('a reload before the transport is opened', () => {
  it('sends nothing, and counts from the opening on', async () => {
    const ring = new FakeRing({
      settings: { cipher: 'aes256', hash: 'sha256' },
      key: new Uint8Array(256).fill(7),
    });
    const [early, other] = ring.nodes;
    const senders = new Set<string>();
    ring.network.passes = ({ from }) => (senders.add(from), true);
    await other!.open();
    early!.transport.setMembers(ring.members);
    early!.transport.reconfigure(early!.context({ mtu: 1200 }));
    await setImmediate();
    ring.time.run(3000);
    assert.deepEqual([...senders], ['10.0.0.2']);

    await early!.open();
    ring.time.run(3000);
    assert.deepEqual(
      early!.transport.links()[0]!.peers!.map(({ up, mtu }) => [up, mtu! <= 1200]),
      [[true, true]],
    );
  });
});
