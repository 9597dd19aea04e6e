import {
  Clients,
  Cluster,
  Config,
  CsError,
  Delivery,
  Request,
  ServiceEngine,
  Sessions,
  Stability,
  inject,
  replicate,
  type Client,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import { Kept, Line, SERVICE, Said, Say, Text } from './messages.js';

/** A message board that all nodes share. Programs add lines, and every node holds the same lines in the same order. */
@ServiceEngine({ name: '__name__', service: SERVICE })
export class __Name__Engine {
  /** The replicated state. Only delivery handlers change it, so every node makes the same changes. */
  board: Infer<typeof Kept> = { said: 0, lines: [] };

  /**
   * Each node stores the board on its disk. When a partition heals, every node receives the board of the side that most
   * recently had quorum.
   */
  readonly sync = replicate(
    Kept,
    { snapshot: () => this.board, restore: (board) => (this.board = board) },
    { durable: true },
  );

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) private readonly clients: Clients,
    @inject(Sessions) private readonly sessions: Sessions,
    @inject(Stability) private readonly stability: Stability,
    @inject(Config) private readonly config: Config<{ keep: number }>,
  ) {}

  /**
   * Handles a local program's request to add a line. Because of `flowControl`, the request waits while the ring is
   * changing or the send queue is full.
   */
  @Request(0, Text, { flowControl: true })
  say({ text }: Infer<typeof Text>, client: Client): void {
    const session = this.sessions.of(client);
    // A node without quorum refuses new lines, because they would be lost when the node rejoins the others.
    const sent = this.cluster.quorate && this.cluster.multicast(0, Say, { session, text });
    if (!sent) client.respond(0, CsError.TRY_AGAIN);
  }

  /** Adds the line to the board. Every ring member runs this handler for the same messages in the same order. */
  @Delivery(0, Say)
  said({ session, text }: Infer<typeof Say>, from: NodeId): void {
    const number = this.board.said + 1;
    const line: Line = { number, node: from, text };
    this.board = { said: number, lines: [...this.board.lines, line].slice(-this.config.section.keep) };
    this.clients.dispatch(0, Line, line);
    const client = this.sessions.client(session);
    if (client === undefined) return;
    // The line can be lost until all ring members have received it and a majority has stored it, so respond only then.
    this.stability.reached((stable) => {
      if (stable) client.respond(0, CsError.OK, Said, { number });
      else client.respond(0, CsError.TIMEOUT);
    });
  }

  /** A new program gets the lines that are already on the board as soon as it connects. */
  onConnect(client: Client): void {
    for (const line of this.board.lines) client.dispatch(0, Line, line);
  }
}
