import type { Cluster, Codec, Outbox } from '@coterie/sdk';

/** An `Outbox` over a fake cluster. The test calls `flush` where the token would pass. */
export class FakeOutbox implements Outbox {
  readonly duringSync: FakeOutbox;
  readonly waiting: (() => boolean)[] = [];

  constructor(
    private readonly cluster: Cluster,
    private readonly waitsForSync = true,
  ) {
    this.duringSync = waitsForSync ? new FakeOutbox(cluster, false) : this;
  }

  send<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    this.waiting.push(() => this.cluster.multicast(fn, codec, value, tail));
    if (this.waiting.length === 1) this.flush();
  }

  flush(): boolean {
    if (!(this.waitsForSync && this.cluster.synchronising)) while (this.waiting[0]?.()) this.waiting.shift();
    return this.waiting.length === 0;
  }
}
