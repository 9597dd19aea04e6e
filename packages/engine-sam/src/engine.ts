import { dirname } from 'node:path';
import {
  Clients,
  Clock,
  Cluster,
  Config,
  ConfigurationFile,
  CoterieError,
  CsError,
  Database,
  Delivery,
  LocalSocket,
  Locks,
  Logger,
  Nodelist,
  Outbox,
  Processes,
  Refusals,
  Request,
  ServiceEngine,
  Storage,
  Timers,
  Votes,
  empty,
  inject,
  reportProblem,
  type Client,
  type ConfigurationFault,
  type Engine,
  type Infer,
  type NodeId,
  type ViewChange,
} from '@coterie/sdk';
import * as lib from './client-wire.js';
import { NAME_ROOM, OUTPUT_ROOM, REASON_ROOM, SERVICE, SamRequest, clip } from './client-wire.js';
import { faultsIn, sameProcess, type SamSection } from './daemon/configured.js';
import { DaemonPrograms } from './daemon/daemon-programs.js';
import { ProgramProblems } from './daemon/program-problems.js';
import { SYSTEM_PATH, searchPath } from './daemon/search-path.js';
import { SpawnQueue } from './daemon/spawn-queue.js';
import { Survivors } from './daemon/survivors.js';
import { Ledger, MAX_LISTED } from './ledger.js';
import { QuorumLease } from './quorum-lease.js';
import { Registrations, type ClientState } from './registrations.js';
import { Consents } from './shutdown/consents.js';
import { Consent, ShutdownMessage } from './shutdown/ring-messages.js';
import { VoteHold } from './shutdown/vote-hold.js';
import { Announcement, Ended, Heartbeat, Move, RingMessage } from './singleton/ring-messages.js';
import { Singletons } from './singleton/singletons.js';
import { splitBrainWarnings } from './singleton/split-brain.js';

/**
 * The simple availability manager (SAM). It supervises the programs that are listed in the `sam` section of the
 * configuration, and keeps records of programs that have their own supervisor. It sends messages to other nodes only
 * about programs that require quorum.
 */
@ServiceEngine({ name: 'sam', service: SERVICE })
export class SamEngine implements Engine {
  private readonly ledger: Ledger;
  private readonly programs: DaemonPrograms;
  private readonly problems: ProgramProblems;
  private readonly registrations: Registrations;
  private readonly singletons: Singletons;
  private readonly quorum: QuorumLease;
  private readonly voteHold: VoteHold;
  private readonly consents: Consents;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) clients: Clients<ClientState>,
    @inject(Config) private readonly config: Config<SamSection>,
    @inject(Database) private readonly database: Database,
    @inject(Processes) processes: Processes,
    @inject(Timers) timers: Timers,
    @inject(Clock) clock: Clock,
    @inject(Storage) storage: Storage,
    @inject(Logger) private readonly log: Logger,
    @inject(Outbox) outbox: Outbox,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Refusals) refusals: Refusals,
    @inject(Locks, { optional: true }) locks?: Locks,
    @inject(Votes, { optional: true }) votes?: Votes,
    @inject(ConfigurationFile, { optional: true }) private readonly file?: ConfigurationFile,
    @inject(LocalSocket, { optional: true }) socket?: LocalSocket,
  ) {
    this.ledger = new Ledger(database, clock, timers);
    const hasProvider = database.get('quorum.provider') !== undefined;
    this.singletons = new Singletons({ cluster, outbox, timers, clock, processes, locks, hasProvider });
    this.quorum = new QuorumLease(cluster, timers, clock, {
      renewed: () => this.programs.extendLeases(),
      recovered: () => this.programs.resume(),
    });
    const { ledger, singletons, quorum } = this;
    const spawns = new SpawnQueue(timers, clock);
    // A daemon without programs, or one that only checks its configuration, leaves the run folder alone.
    let known: string | undefined;
    const path = (): string => (known ??= socket ? searchPath(dirname(socket.path), log) : SYSTEM_PATH);
    const ports = {
      cluster,
      processes,
      timers,
      clock,
      log,
      refusals,
      ledger,
      singletons,
      quorum,
      spawns,
      path,
    };
    this.programs = new DaemonPrograms(ports, new Survivors(storage, log));
    this.problems = new ProgramProblems(this.programs, ports, database, nodelist);
    this.registrations = new Registrations(clients, this.ledger, clock, log);
    this.voteHold = new VoteHold(cluster, outbox, timers, log);
    this.consents = new Consents(cluster, outbox, votes, this.programs, log);
  }

  check(): readonly ConfigurationFault[] {
    const { section } = this.config;
    const warnings = splitBrainWarnings(section, (key) => this.database.get(key)?.value);
    return [...faultsIn(section, this.singletons), ...warnings];
  }

  start(): void {
    this.cluster.onQuorum((quorate) => {
      this.programs.quorumChanged();
      this.problems.changed();
      this.registrations.quorum(quorate);
      this.singletons.onQuorum(quorate);
      this.consents.reconsider();
    });
    this.config.onValidate?.((section, refuse) => faultsIn(section, this.singletons).forEach(refuse));
    this.config.onReload((section) => this.reload(section));
    this.ledger.onChange(() => this.problems.changed());
    this.ledger.onLibsamFailure((id) =>
      this.log.error(`the program that process ${id} supervises with libsam has failed`),
    );
    this.programs.begin(this.config.section);
  }

  async quiesce(): Promise<void> {
    const ended = this.programs.quiesce();
    await Promise.all([this.voteHold.after(ended), ended.then(() => this.singletons.handedOver())]);
  }

  stop(): Promise<void> {
    return this.programs.end();
  }

  dump(): unknown {
    return this.programs.dump();
  }

  onView(view: ViewChange): void {
    this.singletons.onView(view);
    this.voteHold.onView(view);
    this.consents.onView(view);
  }

  onSynchronised(): void {
    this.singletons.onSynchronised();
    this.voteHold.ask();
    this.consents.announce();
    this.problems.changed();
  }

  onQuarantine(): Promise<void> | undefined {
    return this.singletons.onQuarantine();
  }

  onDisconnect(client: Client<ClientState>): void {
    this.registrations.disconnected(client);
  }

  @Request(SamRequest.register, lib.Register)
  register(registration: Infer<typeof lib.Register>, client: Client<ClientState>): void {
    const error = this.registrations.register(client, registration);
    if (error !== CsError.OK) return client.respond(SamRequest.register, error);
    const quorate = this.cluster.quorate ? 1 : 0;
    client.respond(SamRequest.register, CsError.OK, lib.Quorum, { quorate });
  }

  @Request(SamRequest.report, lib.Report)
  report(report: Infer<typeof lib.Report>, client: Client<ClientState>): void {
    client.respond(SamRequest.report, this.registrations.report(client, report));
  }

  @Request(SamRequest.list, empty, { readOnly: true })
  list(_: undefined, client: Client): void {
    const programs = this.ledger.list().map((entry) => ({
      ...entry,
      state: clip(entry.state, NAME_ROOM),
      recovery: clip(entry.recovery, NAME_ROOM),
      supervisor: clip(entry.supervisor, NAME_ROOM),
      name: clip(entry.name, NAME_ROOM),
      reason: clip(entry.reason, REASON_ROOM),
    }));
    client.respond(SamRequest.list, CsError.OK, lib.Programs, { programs });
  }

  @Request(SamRequest.details, empty, { readOnly: true })
  details(_: undefined, client: Client): void {
    const programs = this.ledger
      .list()
      .filter(({ node, lastOutput }) => node !== 0 || lastOutput !== '')
      .map(({ id, node, lastOutput }) => ({ id, node, lastOutput: clip(lastOutput, OUTPUT_ROOM) }));
    // The response to `list` omits singletons that are configured only on other nodes, so add them here.
    const elsewhere = this.singletons.roster.held().filter(({ id }) => !this.ledger.has(id));
    for (const each of elsewhere.slice(0, MAX_LISTED)) programs.push({ ...each, lastOutput: '' });
    client.respond(SamRequest.details, CsError.OK, lib.Details, { programs });
  }

  @Request(SamRequest.lease, empty, { readOnly: true, unmonitored: true })
  lease(_: undefined, client: Client): void {
    const duration = this.quorum.isCurrent() ? this.quorum.duration : 0;
    client.respond(SamRequest.lease, CsError.OK, lib.LeaseGrant, { duration });
  }

  /**
   * Stops a program, and responds when it has exited. If the program has already failed, this deletes its record.
   * Responds with NOT_EXIST if the id is unknown, and with NOT_SUPPORTED if libsam supervises the program, because
   * libsam's supervisor accepts no commands.
   */
  @Request(SamRequest.stop, lib.Program)
  stopProgram({ id }: Infer<typeof lib.Program>, client: Client): void {
    const own = this.programs.find(id);
    if (own !== undefined) {
      this.problems.changed();
      void own.stop().then(() => client.respond(SamRequest.stop, CsError.OK));
    } else if (!this.registrations.stop(id, client)) {
      client.respond(SamRequest.stop, this.drop(id));
    }
  }

  /** Starts a program. Responds with NOT_EXIST if the configuration contains no program with this id. */
  @Request(SamRequest.start, lib.Program)
  startProgram({ id }: Infer<typeof lib.Program>, client: Client): void {
    const own = this.programs.find(id);
    if (own === undefined) return client.respond(SamRequest.start, CsError.NOT_EXIST);
    own.start();
    const respond = (): void => client.respond(SamRequest.start, CsError.OK);
    if (own.supervision.starting) own.supervision.whenSteady(respond);
    else respond();
  }

  /**
   * Restarts a program, and responds when the old process has ended. Responds with BAD_OPERATION if the program is a
   * singleton that does not run on this node.
   */
  @Request(SamRequest.restart, lib.Program)
  restartProgram({ id }: Infer<typeof lib.Program>, client: Client): void {
    const own = this.programs.find(id);
    const respond = (result: CsError): void => client.respond(SamRequest.restart, result);
    if (own === undefined) respond(CsError.NOT_EXIST);
    else if (own.restart('it is told to restart')) own.supervision.whenSteady(() => respond(CsError.OK));
    else respond(CsError.BAD_OPERATION);
  }

  /**
   * Reports whether a reload would change the program's process. This reads the configuration and the files that it
   * refers to, such as `environment_file`, but does not apply them.
   */
  @Request(SamRequest.outdated, lib.Program)
  compareProgram({ id }: Infer<typeof lib.Program>, client: Client): void {
    const own = this.programs.find(id);
    if (own === undefined || this.file === undefined)
      return client.respond(SamRequest.outdated, CsError.NOT_EXIST);
    let isCurrent = false;
    const remove = this.config.onValidate?.(({ process = [] }) => {
      isCurrent = process.some((each) => each.name === id && sameProcess(each, own.section));
    });
    const respond = (): void => {
      remove?.();
      client.respond(SamRequest.outdated, CsError.OK, lib.Outdated, { outdated: isCurrent ? 0 : 1 });
    };
    this.file.check().then(respond, respond);
  }

  @Request(SamRequest.move, lib.MoveProgram, { flowControl: true })
  moveProgram({ id, to }: Infer<typeof lib.MoveProgram>, client: Client): void {
    this.singletons.move(id, to, (result) => client.respond(SamRequest.move, result));
  }

  @Delivery(RingMessage.announcement, Announcement)
  announced(message: Infer<typeof Announcement>, from: NodeId): void {
    this.singletons.onAnnouncement(message, from);
    this.problems.changed();
  }

  @Delivery(RingMessage.ended, Ended)
  ended(message: Infer<typeof Ended>, from: NodeId): void {
    this.singletons.onEnded(message, from);
  }

  @Delivery(RingMessage.move, Move)
  moved(message: Infer<typeof Move>): void {
    this.singletons.onMove(message);
  }

  @Delivery(RingMessage.heartbeat, Heartbeat)
  heartbeat(message: Infer<typeof Heartbeat>, from: NodeId): void {
    this.singletons.onHeartbeat(message, from);
  }

  @Delivery(ShutdownMessage.dependent, empty)
  dependent(_: undefined, from: NodeId): void {
    this.voteHold.onDependent(from);
  }

  @Delivery(ShutdownMessage.leaving, empty)
  nodeLeaving(_: undefined, from: NodeId): void {
    this.consents.onLeaving(from);
  }

  @Delivery(ShutdownMessage.consent, Consent)
  consented({ node }: Infer<typeof Consent>, from: NodeId): void {
    this.voteHold.onConsent(node, from);
  }

  private reload(section: SamSection): void {
    try {
      this.programs.reload(section);
      this.consents.announce();
      this.problems.changed();
      reportProblem(this.database, 'sam', 'configuration', undefined);
    } catch (error) {
      if (!(error instanceof CoterieError)) throw error;
      this.log.error(`the supervised programs have not changed: ${error.message} [${error.code}]`);
      reportProblem(this.database, 'sam', 'configuration', {
        what: `The section sam is not in force, and this daemon would not start with it: ${error.message}.`,
        hint: 'Correct corosync.conf, and run "coterie reload".',
      });
    }
  }

  private drop(id: string): CsError {
    if (!this.ledger.has(id)) return CsError.NOT_EXIST;
    if (this.ledger.read(id).state !== 'failed') return CsError.NOT_SUPPORTED;
    this.ledger.forget(id);
    return CsError.OK;
  }
}
