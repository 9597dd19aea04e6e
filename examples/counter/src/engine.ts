import {
  Clients,
  Cluster,
  CsError,
  Delivery,
  Request,
  ServiceEngine,
  Stability,
  empty,
  inject,
  replicate,
  type Client,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import { Add, Amount, SERVICE, Value } from './messages.js';

/** One counter, the same on every node. */
@ServiceEngine({ name: 'counter', service: SERVICE })
export class CounterEngine {
  /** Only deliveries change the value, so all nodes make the same changes. */
  value = 0n;

  /** A node that was away gets the value of the others. */
  readonly sync = replicate(Value, {
    snapshot: () => ({ value: this.value }),
    restore: ({ value }) => this.become(value),
  });

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) private readonly clients: Clients,
    @inject(Stability) private readonly stability: Stability,
  ) {}

  /** Handles the request of a program. A node without quorum refuses it, because the sum would be lost when it meets the others. */
  @Request(0, Amount, { flowControl: true })
  add({ amount }: Infer<typeof Amount>, client: Client): void {
    const sent = this.cluster.quorate && this.cluster.multicast(0, Add, { client: client.id, amount });
    if (!sent) client.respond(0, CsError.TRY_AGAIN);
  }

  /** All members get this message, in the same order. */
  @Delivery(0, Add)
  added({ client, amount }: Infer<typeof Add>, from: NodeId): void {
    // The counter has 64 bits, so the largest number is followed by the smallest.
    this.become(BigInt.asIntN(64, this.value + amount));
    if (from === this.cluster.nodeId) this.answer(client);
  }

  @Request(1, empty, { readOnly: true })
  read(_: undefined, client: Client): void {
    client.respond(1, CsError.OK, Value, { value: this.value });
  }

  private become(value: bigint): void {
    this.value = value;
    this.clients.dispatch(0, Value, { value });
  }

  /** A partition can lose the addition until all members have it, so the answer waits for that. */
  private answer(id: number): void {
    const { value } = this;
    this.stability.reached((stable) => {
      const client = [...this.clients].find((each) => each.id === id);
      if (stable) client?.respond(0, CsError.OK, Value, { value });
      else client?.respond(0, CsError.TIMEOUT);
    });
  }
}
