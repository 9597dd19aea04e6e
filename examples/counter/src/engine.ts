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

/** A counter that has the same value on every node. */
@ServiceEngine({ name: 'counter', service: SERVICE })
export class CounterEngine {
  /** The replicated state. Only delivery handlers change it, so every node makes the same changes. */
  value = 0n;

  /** A node that joins or rejoins the cluster receives the current value from the other nodes. */
  readonly sync = replicate(Value, {
    snapshot: () => ({ value: this.value }),
    restore: ({ value }) => this.become(value),
  });

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) private readonly clients: Clients,
    @inject(Stability) private readonly stability: Stability,
  ) {}

  /**
   * Handles a local program's request to add to the counter. A node without quorum refuses the request, because the
   * addition would be lost when the node rejoins the others.
   */
  @Request(0, Amount, { flowControl: true })
  add({ amount }: Infer<typeof Amount>, client: Client): void {
    const sent = this.cluster.quorate && this.cluster.multicast(0, Add, { client: client.id, amount });
    if (!sent) client.respond(0, CsError.TRY_AGAIN);
  }

  /** Applies an addition. Every ring member runs this handler for the same messages in the same order. */
  @Delivery(0, Add)
  added({ client, amount }: Infer<typeof Add>, from: NodeId): void {
    // The counter is a signed 64-bit integer, so it wraps around from the largest value to the smallest.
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

  /** Responds once all ring members have received the addition, because until then a partition could lose it. */
  private answer(id: number): void {
    const { value } = this;
    this.stability.reached((stable) => {
      const client = [...this.clients].find((each) => each.id === id);
      if (stable) client?.respond(0, CsError.OK, Value, { value });
      else client?.respond(0, CsError.TIMEOUT);
    });
  }
}
