import assert from 'node:assert/strict';
import { ServiceEngine, definePlugin, raw, replicate, type Cluster } from '@coterie/sdk';
import { cluster } from '@coterie/testkit';

const REPORT = 0xfff8;
const FLAGS_AT = 20;

/** The flags that a member must find in every report, under the names that they had in 0.1.9. */
const EXPECTED = {
  catchesUp: 16384,
  countsMessages: 32768,
  sparesNonVoters: 131072,
  foundersVote: 1048576,
  foundersYield: 2097152,
  comparesEpochs: 33554432,
};

describe('The reports that an engine sends', () => {
  it('all have the six flags without which a member refuses their sender', async () => {
    const sent: number[] = [];

    @ServiceEngine({ name: 'plain', service: 2001 })
    class Plain {
      readonly sync = replicate(raw, { snapshot: () => new Uint8Array(), restore: () => undefined });

      constructor() {
        const connect = this.sync.connect!.bind(this.sync);
        this.sync.connect = (port: Cluster) => {
          const multicast = port.multicast.bind(port);
          port.multicast = (fn, codec, message) => {
            const bytes = new DataView(new ArrayBuffer(codec.size(message)));
            codec.encode(message, bytes, 0);
            if (fn === REPORT) sent.push(bytes.getUint32(FLAGS_AT, true));
            return multicast(fn, codec, message);
          };
          connect(port);
        };
      }
    }

    const c = cluster({ nodes: 2, plugins: [{ name: 'plain', plugin: definePlugin({ engines: [Plain] }) }] });
    c.start();
    await c.settled();
    await c.run(300);
    assert.ok(sent.length >= 4);
    for (const [name, flag] of Object.entries(EXPECTED))
      assert.ok(
        sent.every((flags) => (flags & flag) !== 0),
        name,
      );
  });
});
