import { Claim, Heartbeat, LockEvent, LockRequest, Mode, SERVICE } from '@coterie/engine-locks/messages';
import { CsError, empty, type NodeId } from '@coterie/sdk';
import type { Frame, SimulatedClient, SimulatedCluster } from '@coterie/testkit';

/** A program that wants one lock. Like `LocksClient`, it gives the lock up when the heartbeats of its daemon stop. */
export class Contender {
  private client: SimulatedClient | undefined;
  private state: 'idle' | 'waiting' | 'holding' = 'idle';
  private heardAt = 0;
  private timeout = Infinity;

  constructor(
    private readonly world: SimulatedCluster,
    readonly node: NodeId,
  ) {}

  get holds(): boolean {
    return this.state === 'holding' && this.client!.connected && this.world.now < this.heardAt + this.timeout;
  }

  /** Claims the lock on a new connection, unless the program holds it or waits for it, or its node is not ready. */
  claim(): void {
    const node = this.world.alive(this.node);
    if (this.holds || (this.state === 'waiting' && this.client!.connected) || !node?.synchronised) return;
    this.client?.disconnect();
    const client = (this.client = node.connect(SERVICE));
    this.state = client.connected ? 'waiting' : 'idle';
    if (!client.connected) return;
    client.onFrame = (frame) => client === this.client && this.heard(frame);
    client.request(LockRequest.heartbeats, empty, undefined);
    client.request(LockRequest.claim, Claim, {
      number: 1,
      signal: 0n,
      mode: Mode.exclusive,
      flags: 0,
      name: 'a',
    });
  }

  private heard({ kind, id, error, body }: Frame): void {
    if (this.state === 'holding' && !this.holds) this.state = 'idle';
    const isEvent = kind === 'event';
    if (isEvent ? id === LockEvent.lost || id === LockEvent.denied : error !== CsError.OK)
      this.state = 'idle';
    else if (isEvent && id === LockEvent.granted) [this.state, this.heardAt] = ['holding', this.world.now];
    else if (id === (isEvent ? LockEvent.heartbeat : LockRequest.heartbeats)) {
      const terms = Heartbeat.decode(body, 0, body.byteLength);
      if (!terms.ok) throw new TypeError(`the daemon sent a malformed heartbeat: ${terms.reason}`);
      [this.timeout, this.heardAt] = [terms.value.timeout, this.world.now];
    }
  }
}
