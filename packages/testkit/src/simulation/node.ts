import { Executive, type Ending, type RingObserver } from '@coterie/core';
import { RecentLines, StoredRingId } from '@coterie/platform';
import type { Configuration } from '@coterie/config';
import { ActionFakes, TimeLimits } from '@coterie/define/internal';
import { HistoryPages, HistoryStore, recording } from '@coterie/engine-history/internal';
import { hashPacket } from '@coterie/observe';
import {
  History,
  definePlugin,
  type CurrentRecords,
  type Injectable,
  type KeyChange,
  type Logger,
  type NodeId,
  type Plugin,
  type StoreRecord,
  type View,
} from '@coterie/sdk';
import { loggerOf, type MemoryLimits, NodeMemory, TestHost } from '@coterie/sdk/host';
import type { RingIdStore, RingState } from '@coterie/totem';
import type { Coverage } from '../trace/coverage.js';
import type { Happening } from '../trace/event.js';
import { DeterminismWatch } from './determinism.js';
import { SimulatedDisk } from './disk.js';
import type { SimulatedBackup } from './folder.js';
import { loaded, type SimulatedPlugin } from './plugins.js';
import type { Prng } from './prng.js';
import type { SimulatedProcess } from './process.js';
import type { SimulatedPrograms } from './programs.js';
import { SimulatedConfigurationFile } from './configuration-file.js';
import { SimulatedHttp } from './http.js';
import { SimulatedClient } from './client.js';
import { copyRecords, storesPlugin } from './stores.js';
import { SimulatedTimeLimit } from './time-limit.js';
import { simulatedPlugin, type Socket } from './transport.js';

/** The parts from which a simulated node is built. */
export interface NodeParts {
  readonly id: NodeId;
  /** The node's incarnation number, which is 1 for its first start and increases with each restart. */
  readonly life: number;
  /** Reads the node's corosync.conf. */
  readonly configuration: () => Configuration;
  readonly plugins: readonly SimulatedPlugin[];
  readonly process: SimulatedProcess;
  readonly disk: SimulatedDisk;
  /**
   * Whether the node has a state folder. If it does not, everything that its engines store is lost when the node stops.
   */
  readonly folder: boolean;
  readonly programs: SimulatedPrograms;
  readonly actions: ActionFakes;
  readonly memory: MemoryLimits | undefined;
  readonly socket: Socket;
  /** The transports that the node can use instead of the simulated transport, keyed by name. */
  readonly transports: Plugin['transports'];
  readonly random: Prng;
  readonly startSeq: number;
  readonly coverage: Coverage;
  record(happening: Happening): void;
}

/** How many lines of the log are kept. */
const LOGGED = 200;

/**
 * One incarnation of a simulated node, which lasts from a start until the node stops or crashes. It runs the real,
 * unmodified executive and its engines.
 */
export class SimulatedNode {
  readonly id: NodeId;
  readonly life: number;
  readonly executive: Executive;
  readonly clients = new Set<SimulatedClient>();
  /** The HTTP servers of the node's plugins. */
  readonly http: SimulatedHttp;
  /** The ring that the node installed most recently, with its members. */
  view: View | undefined;
  synchronised = false;
  /** The state of the node's ring protocol. It is an empty string until the node has started. */
  state: RingState | '' = '';
  /** Whether {@link leave} was called. @internal */
  isLeaving = false;
  /** The reason why the executive ended, or undefined if it has not ended. */
  ending: Ending | undefined;
  /** The most recent lines of the node's log, at the level `info` and above. */
  readonly log: string[] = [];
  private readonly determinism = new DeterminismWatch();
  /**
   * The source lines at which replicated handlers have used the real clock or real random numbers. Such handlers can
   * make the nodes diverge.
   */
  readonly nondeterminism: ReadonlySet<string> = this.determinism.found;
  private readonly file: SimulatedConfigurationFile;
  private readonly recent: RecentLines;
  private readonly sources = new Map<string, CurrentRecords>();

  constructor(private readonly parts: NodeParts) {
    const { id, life, process, disk, socket, random, plugins, configuration } = parts;
    this.id = id;
    this.life = life;
    this.http = new SimulatedHttp(process);
    this.recent = new RecentLines(process);
    const inForce = configuration();
    this.file = new SimulatedConfigurationFile(inForce, configuration);
    const log = this.logger(inForce.secrets.redactor.text);
    const { provides } = storesPlugin(disk, process, this.sources);
    // Every node records its history, also one without the engine that shows it to others.
    const records = plugins.some(({ plugin }) => plugin.provides.some(({ token }) => token === History));
    const recorder = records ? definePlugin({}) : recording;
    const simulated = simulatedPlugin(socket, parts.transports);
    const own = loaded({
      name: 'simulation',
      plugin: {
        ...simulated,
        frontEnds: [...simulated.frontEnds, ...recorder.frontEnds],
        provides: [...provides, ...recorder.provides],
      },
    });
    this.executive = new Executive(inForce, [own, ...plugins.map(loaded)], {
      clock: process,
      timers: process,
      random,
      storage: parts.folder ? disk : new SimulatedDisk(id, random),
      volatile: !parts.folder,
      uid: 0,
      listener: undefined,
      processes: parts.programs.of(process),
      configurationFile: this.file,
      httpListener: this.http,
      ringIds: this.ringIds(log),
      hostPorts: new Map<symbol, unknown>([
        [HistoryStore, historyOn(disk)],
        [ActionFakes, parts.actions],
        [TestHost, true],
        ...(parts.memory === undefined ? [] : [[NodeMemory, { ...parts.memory, users: new Map() }] as const]),
        [TimeLimits, (limitMs: number) => new SimulatedTimeLimit(limitMs, random)],
      ]),
      recentLog: this.recent,
      logs: () => log,
      startSeq: parts.startSeq,
      supervisor: this.determinism,
      observer: this.observer(),
    });
    this.file.executive = this.executive;
    void this.executive.ended.then((ending) => {
      this.ending = ending;
      this.over(`${ending.kind}: ${ending.reason}`);
    });
  }

  get alive(): boolean {
    return this.parts.process.alive;
  }

  get process(): SimulatedProcess {
    return this.parts.process;
  }

  start(): void {
    this.parts.record({ kind: 'start' });
    this.executive.start().catch((error: unknown) => this.over(`did not start: ${String(error)}`));
  }

  /** Makes the node leave the ring gracefully and exit. */
  leave(): void {
    this.isLeaving = true;
    void this.executive.leave('asked');
  }

  crash(): void {
    this.over('crash');
  }

  /** Like {@link crash}, except that the daemon's companion process tells the other nodes that this node has left. */
  kill(): void {
    if (!this.alive) return;
    this.crash();
    for (const sayGoodbye of this.parts.socket.companions.values()) sayGoodbye();
  }

  /**
   * Makes the node crash after it has forwarded a token, but before it has sent the messages that follow that token.
   * Pass false to cancel the crash.
   */
  crashBehindToken(due = true): void {
    this.parts.socket.suddenEnd.due = due ? () => this.crash() : undefined;
  }

  /**
   * Connects a program on this node to the engine with the service number `service`. If the daemon refuses the
   * connection, the returned client's `refused` property contains the reason.
   */
  connect(service: number): SimulatedClient {
    const client = new SimulatedClient(this.process, this.parts.socket.router, service, () =>
      this.clients.delete(client),
    );
    if (client.refused === undefined) this.clients.add(client);
    return client;
  }

  /**
   * Returns the node's instance of the given engine class.
   * @throws RangeError if the node does not run such an engine
   */
  engine<T extends object>(type: Injectable<T>): T {
    const engine = this.executive.engine(type);
    if (engine === undefined) throw new RangeError(`node ${this.id} runs no ${type.name}`);
    return engine;
  }

  /**
   * Returns the backup that `coterie backup` would write. Returns undefined if this node cannot be sure that it holds
   * the latest state.
   */
  backup(): SimulatedBackup | undefined {
    const backup = new Map<string, StoreRecord[]>();
    for (const [engine, current] of this.sources) {
      const records = current();
      if (records === undefined) return undefined;
      const copy = copyRecords(records);
      if (copy.length > 0) backup.set(engine, copy);
    }
    return backup;
  }

  /**
   * Reloads the node's corosync.conf, or applies the configuration `next` if it is given.
   * @throws TypeError if a running daemon would refuse the configuration
   */
  reload(next?: Configuration): void {
    const { errors } = this.file.plan(next).report;
    if (errors.length > 0) throw new TypeError(errors.join('\n'));
    this.process.input(() => this.file.apply(next));
  }

  /**
   * Calls `step` to perform one step of a key rotation. Does nothing if the transport does not support key rotation.
   */
  changeKey(step: (change: KeyChange) => void): void {
    const { process, socket } = this.parts;
    process.input(() => {
      if (socket.transport?.keyChange !== undefined) step(socket.transport.keyChange);
    });
  }

  /** Tells the ring that the node's network interface is up again. */
  interfaceChanged(): void {
    const { process, socket } = this.parts;
    process.input(() => socket.events?.linkChanged(true));
  }

  /** Those of {@link SimulatedDisk}, which may be slow. */
  private ringIds(log: Logger): RingIdStore {
    const { disk, id, process } = this.parts;
    const stored = new StoredRingId(disk, id, log);
    return {
      load: () => stored.load(),
      prepare: () => stored.prepare(),
      reserve: (sequence, done) =>
        stored.reserve(sequence, (error) => {
          if (disk.latency === 0) done(error);
          else process.timer(() => done(error)).start(disk.latency);
        }),
    };
  }

  private observer(): RingObserver {
    const { record, coverage, startSeq } = this.parts;
    const count = (seq: number) => (seq - startSeq) >>> 0;
    return {
      received: (state, type) => coverage.packet(state, type),
      expired: (state, timer) => coverage.timer(state, timer),
      state: (state, cause) => {
        coverage.change(this.state || 'operational', cause);
        this.state = state;
        record({ kind: 'state', state, cause });
      },
      configuration: ({ kind, ring, members }) => {
        this.synchronised = false;
        if (kind === 'regular') this.view = { ring, members };
        record({ kind, ring, members });
      },
      synchronised: () => {
        this.synchronised = true;
        record({ kind: 'synchronised' });
      },
      originated: (ring, seq, view, offset, length) => {
        record({ kind: 'originate', ring, seq: count(seq), content: hashPacket(view, offset, length) });
      },
      stable: (ring, seq) => record({ kind: 'stable', ring, seq: count(seq) }),
      delivered: (ring, seq, from, view, offset, length) => {
        record({ kind: 'deliver', ring, seq: count(seq), from, content: hashPacket(view, offset, length) });
      },
    };
  }

  private logger(redact: (text: string) => string): Logger {
    return loggerOf((level, line) => {
      const message = redact(line);
      this.recent.add(level === 'warn' ? 'warning' : level, message);
      this.log.push(`${this.process.schedule.now.toFixed(3)} ${level} ${message}`);
      if (this.log.length > LOGGED) this.log.shift();
    });
  }

  private over(how: string): void {
    if (!this.alive) return;
    this.process.kill();
    this.parts.disk.losePower();
    this.parts.record({ kind: 'fail', how });
    for (const client of [...this.clients]) client.lost();
  }
}

function historyOn(disk: SimulatedDisk): HistoryStore {
  const pages = new HistoryPages({
    numbers: () => Promise.resolve([1]),
    content: () => Promise.resolve(Buffer.from(`${disk.history.join('\n')}\n`)),
  });
  return {
    begin: (line) => disk.note(line),
    add: (line) => disk.note(line),
    read: (wanted, bytes) => pages.read(wanted, bytes),
  };
}
