import {
  Cluster,
  CsError,
  HttpListener,
  Logger,
  Nodelist,
  Request,
  Timers,
  type Client,
  Database,
  Delivery,
  Outbox,
  ServiceEngine,
  inject,
  struct,
  u32,
  value,
  type Infer,
  type NodeId,
  type ViewChange,
} from '@coterie/sdk';
import type { Monitoring } from './monitoring.js';
import { QuorumWatch } from './quorum-watch.js';
import { SHORT_TOKEN } from './token-timeout.js';
import { ASK, Answer, Question, SERVICE } from './wire.js';

const TIMING = new Map([
  ['totem.token', SHORT_TOKEN],
  // By default, each further node adds 650 ms.
  ['totem.token_coefficient', 0],
]);

const Hello = struct({ token: u32 });

/**
 * Programs notice the loss of a member sooner than daemons do. But all members of a ring need the same timeout, and daemons have
 * that of their file. So the timeout is short only while every member has said that it is a program.
 */
@ServiceEngine({ name: 'member', service: SERVICE })
export class MemberEngine {
  private readonly programs = new Set<NodeId>();
  /** What the configuration says. Undefined: the default. */
  private readonly configured;
  private readonly monitoring: Monitoring;
  private readonly quorum: QuorumWatch;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Database) private readonly database: Database,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(HttpListener) listener: HttpListener,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Timers) timers: Timers,
    @inject(Logger) log: Logger,
  ) {
    this.configured = database.get('totem.token');
    this.monitoring = listener as Monitoring;
    this.quorum = new QuorumWatch(cluster, nodelist, timers, log);
  }

  /** The members of the ring if it has quorum and the state, and otherwise none. */
  get quorate(): readonly NodeId[] {
    const { cluster, database } = this;
    return cluster.quorate && database.get('runtime.state.ready')?.value !== 0 ? cluster.view.members : [];
  }

  start(): void {
    this.quorum.start();
  }

  /** Asks the metrics plugin, as over HTTP. */
  @Request(ASK, Question, { readOnly: true })
  ask({ url }: Infer<typeof Question>, client: Client): void {
    this.monitoring.ask(url).then(
      ({ status, body }) => client.respond(ASK, CsError.OK, Answer, { status, body: Buffer.from(body) }),
      () => client.respond(ASK, CsError.FAILED_OPERATION),
    );
  }

  onView({ left }: ViewChange): void {
    for (const node of left) this.programs.delete(node);
    this.adjust();
  }

  onSynchronised(): void {
    if (this.configured === undefined) this.outbox.send(0, Hello, { token: SHORT_TOKEN });
  }

  @Delivery(0, Hello)
  hello(_: Infer<typeof Hello>, from: NodeId): void {
    this.programs.add(from);
    this.adjust();
  }

  private adjust(): void {
    if (this.configured !== undefined) return;
    const alone = this.cluster.view.members.every((node) => this.programs.has(node));
    if (alone === (this.database.get('totem.token') !== undefined)) return;
    this.database.change(() => {
      for (const [key, milliseconds] of TIMING)
        if (alone) this.database.set(key, value.u32(milliseconds));
        else this.database.delete(key);
    });
  }
}
