import type { Codec, SafeDelivery } from '@coterie/contract';
import type { StabilityCallback } from '../sync/stable-messages.js';
import type { Instance } from './instance.js';

/** The SDK's `SafeDelivery` for one instance of an engine. */
export class EngineSafeDelivery implements SafeDelivery {
  constructor(private readonly instance: Instance) {}

  get wanted(): boolean {
    return this.instance.totem.deliversSafe;
  }

  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean {
    return this.instance.cluster.multicast(fn, codec, value, tail, true);
  }

  settled(listener: StabilityCallback): void {
    const { stable: messages, guard } = this.instance;
    messages.wait((stable) =>
      guard.runReplicated('a listener of safe delivery', () => listener(stable), undefined),
    );
  }
}
