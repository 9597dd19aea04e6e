import {
  Clock,
  Cluster,
  Database,
  Delivery,
  History,
  Logger,
  Outbox,
  RecentLog,
  Request,
  ServiceEngine,
  Timers,
  empty,
  inject,
  type Client,
  type CsError,
  type Engine,
  type Infer,
  type KeptLines,
  type NodeId,
  type ViewChange,
} from '@coterie/sdk';
import { Answers } from './answers.js';
import { pluginLines } from './plugin-lines.js';
import { ProblemExchange } from './problem-exchange.js';
import { Questions } from './questions.js';
import { RollCall } from './roll-call.js';
import { LocalLines } from './local-lines.js';
import {
  Answer,
  HistoryMessage,
  HistoryRequest,
  LinesQuery,
  Present,
  Problems,
  Question,
  Roll,
  SERVICE,
} from './wire.js';

/**
 * Shows programs what all nodes have recorded, and their present problems. The members have no common state, so they
 * synchronise nothing.
 */
@ServiceEngine({ name: 'history', service: SERVICE })
export class HistoryEngine implements Engine {
  private readonly roll: RollCall;
  private readonly questions: Questions;
  private readonly answers: Answers;
  private readonly problems: ProblemExchange | undefined;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(Timers) timers: Timers,
    @inject(Clock) clock: Clock,
    @inject(Logger) log: Logger,
    @inject(History) history: KeptLines,
    @inject(RecentLog, { optional: true }) recentLog?: KeptLines,
    @inject(Database, { optional: true }) database?: Database,
  ) {
    this.roll = new RollCall(cluster, outbox, timers);
    const localLines = new LocalLines([history, recentLog, database && pluginLines(database)], clock, log);
    this.questions = new Questions(cluster, outbox, localLines, timers);
    this.answers = new Answers(outbox, localLines);
    this.problems = database && new ProblemExchange(cluster.nodeId, database, outbox, timers);
  }

  onView(change?: ViewChange): void {
    this.problems?.ringChanged(change?.left ?? []);
    this.roll.check();
    this.questions.ringChanged();
  }

  onDisconnect(client: Client): void {
    this.roll.forget(client);
    this.questions.forget(client);
  }

  @Request(HistoryRequest.nodes, empty, { readOnly: true, essential: true })
  nodes(_: undefined, client: Client): void {
    this.roll.ask(client);
  }

  @Request(HistoryRequest.lines, LinesQuery, { readOnly: true, essential: true })
  lines(query: LinesQuery, client: Client): void {
    this.questions.ask(client, query);
  }

  @Delivery(HistoryMessage.roll, Roll)
  onRoll({ number }: Infer<typeof Roll>, from: NodeId): void {
    if (from === this.cluster.nodeId) this.roll.delivered(number);
    else this.outbox.send(HistoryMessage.present, Present, { asker: from, number });
  }

  @Delivery(HistoryMessage.present, Present)
  onPresent({ asker, number }: Infer<typeof Present>, from: NodeId): void {
    if (asker === this.cluster.nodeId) this.roll.heard(from, number);
  }

  @Delivery(HistoryMessage.question, Question)
  onQuestion(question: Infer<typeof Question>, from: NodeId): void {
    if (question.query.node === this.cluster.nodeId) this.answers.to(from, question);
  }

  @Delivery(HistoryMessage.problems, Problems)
  onProblems(keys: Problems, from: NodeId): void {
    this.problems?.heard(from, keys);
  }

  @Delivery(HistoryMessage.answer, Answer)
  onAnswer({ asker, number, error, lines }: Infer<typeof Answer>, from: NodeId): void {
    if (asker === this.cluster.nodeId) this.questions.answered(from, number, error as CsError, lines);
  }
}
