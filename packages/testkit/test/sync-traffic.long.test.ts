import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  Request,
  ServiceEngine,
  Timers,
  definePlugin,
  inject,
  raw,
  type NodeId,
} from '@coterie/sdk';
import { cluster } from '@coterie/testkit';

const SERVICE = 2003;

/** Counts aloud as long as its ring synchronises; its programs make noise. */
@ServiceEngine({ name: 'counting', service: SERVICE })
class Counting {
  said = 0;
  heard = 0;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Timers) timers: Timers,
  ) {
    const timer = timers.timer(() => {
      for (let i = 0; i < 3 && cluster.synchronising; i++) {
        // One that is never cut, and two that share packets with others.
        const [whole, tail] = i === 0 ? [1000, undefined] : [0, Buffer.alloc(1000)];
        if (cluster.multicast(0, raw, Buffer.alloc(whole), tail)) this.said++;
      }
      timer.start(0.1);
    });
    timer.start(0.1);
  }

  @Delivery(0, raw)
  hear(_: unknown, from: NodeId): void {
    if (from === this.cluster.nodeId) this.heard++;
  }

  @Delivery(1, raw)
  ignore(): void {}

  @Request(0, raw, { flowControl: true, oneWay: true })
  request(bytes: Uint8Array): void {
    this.cluster.multicast(1, raw, bytes);
  }
}

describe('what an engine sends while its ring synchronises', () => {
  it('is not cut by the end of synchronisation', async () => {
    const plugin = definePlugin({ engines: [Counting] });
    const c = cluster({ nodes: 3, seed: 1, plugins: [{ name: 'counting', plugin }] });
    c.start();
    await c.settled();
    c.crash(3);
    await c.settled();
    await c.run(1000);
    for (const id of [1, 2]) {
      const { said, heard } = c.node(id).engine(Counting);
      assert.ok(said > 0);
      assert.equal(heard, said, `node ${id}`);
    }
  });

  it('reaches the ring, however much waits to be sent behind synchronisation', async () => {
    const plugin = definePlugin({ engines: [Counting] });
    const c = cluster({ nodes: 3, seed: 1, plugins: [{ name: 'counting', plugin }] });
    c.start();
    await c.settled();
    const engine = c.node(1).engine(Counting);
    const program = c.node(1).connect(SERVICE);
    c.crash(3);
    // More than the send queue takes.
    for (let i = 0; i < 13_000; i++) program.request(0, raw, Buffer.alloc(300));
    await c.settled();
    await c.run(1000);
    assert.ok(engine.said > 0);
    assert.equal(engine.heard, engine.said);
  });
});
