import {
  Clock,
  Cluster,
  CsError,
  HttpListener,
  Logger,
  Nodelist,
  Observations,
  Request,
  Timers,
  Votes,
  type Client,
  Database,
  Delivery,
  ServiceEngine,
  inject,
  type Infer,
  type NodeId,
  type ViewChange,
} from '@coterie/sdk';
import { ExpectedVotes } from './expected-votes.js';
import { healthDetails } from './health.js';
import type { Monitoring } from './monitoring.js';
import { QuorumWatch } from './quorum-watch.js';
import { HELLO, Hello, TokenTimeout } from './token-timeout.js';
import { ASK, Answer, Question, SERVICE } from './wire.js';

/** What a node needs because it is a program and not a daemon. */
@ServiceEngine({ name: 'member', service: SERVICE })
export class MemberEngine {
  readonly sync: TokenTimeout;
  private readonly monitoring: Monitoring;
  private readonly quorum: QuorumWatch;
  private readonly expected: ExpectedVotes;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Database) private readonly database: Database,
    @inject(HttpListener) listener: HttpListener,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Timers) timers: Timers,
    @inject(Logger) log: Logger,
    @inject(Observations) observations: Observations,
    @inject(Clock) clock: Clock,
    @inject(Votes) votes: Votes,
  ) {
    this.sync = new TokenTimeout(cluster, database, log, observations, clock, timers);
    this.monitoring = listener as Monitoring;
    this.quorum = new QuorumWatch(cluster, nodelist, database, timers, log);
    this.expected = new ExpectedVotes(cluster, nodelist, database, votes, timers);
  }

  /** The members of the ring if it has quorum and the state, and otherwise none. */
  get quorate(): readonly NodeId[] {
    const { cluster, database } = this;
    return cluster.quorate && database.get('runtime.state.ready')?.value === 1 ? cluster.view.members : [];
  }

  start(): void {
    this.sync.start();
    this.quorum.start();
  }

  /** Asks the metrics plugin, as over HTTP. */
  @Request(ASK, Question, { readOnly: true, unmonitored: true })
  ask({ url }: Infer<typeof Question>, client: Client): void {
    this.monitoring.ask(url).then(
      ({ status, body }) =>
        client.respond(ASK, CsError.OK, Answer, {
          status,
          body: Buffer.from(body + healthDetails(url, this.database)),
        }),
      () => client.respond(ASK, CsError.FAILED_OPERATION),
    );
  }

  onSynchronised(): void {
    this.expected.check();
  }

  onView(change: ViewChange): void {
    this.sync.viewChanged(change);
  }

  @Delivery(HELLO, Hello)
  hello(_: Infer<typeof Hello>, from: NodeId): void {
    this.sync.hello(from);
  }
}
