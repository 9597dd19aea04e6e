import { workerData } from 'node:worker_threads';
import { planReload, withSchemas, type Configuration } from '@coterie/config';
import {
  declaredSettingKeys,
  Executive,
  loadPlugins,
  publishVersion,
  reportKeys,
  reportPlugins,
  type Ending,
  type ExecutivePorts,
  type StreamListener,
} from '@coterie/core';
import {
  closeOnExec,
  systemTerminator,
  FileStorage,
  importAsPlugin,
  RecentLines,
  ReservedRingIds,
  SystemSupervisor,
  outsideOfEngines,
  SystemHttpListener,
  SystemTimers,
  systemClock,
  systemProcesses,
  systemRandom,
} from '@coterie/platform';
import { loadedModules } from '@coterie/platform/modules';
import { HistoryFiles, HistoryStore, MemoryHistory } from '@coterie/engine-history/internal';
import { type Limit, type NodeId, type Problem, reportProblem, type Storage } from '@coterie/sdk';
import {
  ImportableEngines,
  LoadedModules,
  NodeMemory,
  systemMemory,
  Terminator,
  TestHost,
} from '@coterie/sdk/host';
import type { MemberConfiguration } from './configuration.js';
import { configure } from './configure.js';
import { MemberEngine } from './engine.js';
import { logsTo, type Log } from './log.js';
import { Monitoring } from './monitoring.js';
import type { ListedNode } from './nodelist.js';
import { planOf } from './plan.js';
import { ProgramLog } from './program-log.js';
import { refused } from './refused.js';
import { ringIdsFromClock } from './ring-ids.js';
import { folderOf } from './run-folder.js';
import { watchSharedNames, type NameEvents } from './shared-names.js';
import { refuseDurableEngines, refuseIgnoredData } from './state-folder.js';
import type { ThreadData } from './thread.js';
import { refuseUnknownSections } from './unknown-sections.js';

const hasOwnThread = (workerData as ThreadData | undefined)?.isCoterieMember === true;
const timers = new SystemTimers(systemClock);

/** The executive of a member, in whatever thread. */
export class MemberNode {
  readonly ready: Promise<void>;
  /** Rejects if the options have proved wrong while the node was running. */
  readonly ended: Promise<Ending>;
  private refusal: Error | undefined;
  private isLeaving = false;

  private constructor(
    readonly nodeId: NodeId,
    private readonly executive: Executive,
    private configuration: Configuration,
    private readonly read: (nodes: readonly ListedNode[]) => Configuration,
    private readonly cleanUp: () => void,
  ) {
    this.ready = executive.ready;
    this.ended = executive.ended
      .finally(cleanUp)
      .then((ending) => (this.refusal === undefined ? ending : Promise.reject(this.refusal)));
  }

  /** The members of the ring if it has quorum and the state, and otherwise none. */
  get quorate(): readonly NodeId[] {
    return this.executive.engine(MemberEngine)?.quorate ?? [];
  }

  /**
   * Builds the node, and starts nothing.
   * @param node its id, or undefined to find it by the host
   * @throws CoterieError with all problems of the options and of the engines
   */
  static async build(
    options: MemberConfiguration,
    node: string | undefined,
    listener: StreamListener,
    log: Log,
    carryOver?: ExecutivePorts['carryOver'],
  ): Promise<MemberNode> {
    const plan = await planOf(options);
    const { plugins, problems, warnings, schemas } = await loadPlugins(
      plan.order,
      {
        importModule: plan.importModule,
        importAsPlugin: hasOwnThread ? importAsPlugin : undefined,
        timers,
        clock: systemClock,
      },
      options.choices.providers,
    );
    const lacksSdk = plan.problems.filter(({ code }) => code === 'COTERIE_W_SDK_MISSING');
    if (problems.length > 0)
      throw refused([...problems, ...lacksSdk, ...plan.warnings].map(({ message }) => message).join('\n'));
    if (options.lacksFolderChoice)
      refuseDurableEngines(
        plugins.map(({ plugin }) => plugin),
        options.discover !== undefined,
      );
    const installed = withSchemas(plan, schemas);
    refuseUnknownSections(options, installed);
    const { configuration, host, read } = await configure(options, node, installed, log);
    const { nodeId } = configuration.local;
    const recentLog = new RecentLines(systemClock);
    const programLog = new ProgramLog(log, timers);
    const logs = logsTo((level, line, origin) => {
      const message = configuration.secrets.redactor.text(line);
      // The plugin would announce an address on which nobody listens.
      if (!options.listens && level === 'info' && origin.subsystem === 'metrics') return;
      recentLog.add(level === 'warn' ? 'warning' : level, message);
      outsideOfEngines(() => programLog.write(level, message, origin));
    });
    for (const { message, code } of [...plan.warnings, ...warnings]) logs('main').warn(message, { code });
    const folder = options.folder && folderOf(options, options.folder, node);
    if (folder) refuseIgnoredData(options.folder!, folder, nodeId);
    // Only a member with a folder opens LevelDB.
    if (folder !== undefined) closeOnExec(logs('main'));
    const storage = folder === undefined ? memory() : new FileStorage(folder);
    const history =
      options.history === undefined
        ? new MemoryHistory()
        : new HistoryFiles(folderOf(options, options.history, node), systemClock, logs('main'));
    const ringIds =
      options.folder === undefined
        ? ringIdsFromClock(() => systemClock.wall())
        : new ReservedRingIds(storage, nodeId, logs('totem'));
    const ports: ExecutivePorts = {
      clock: systemClock,
      timers,
      random: systemRandom,
      storage,
      volatile: options.folder === undefined,
      carryOver,
      discovers: options.discover !== undefined,
      logs,
      processes: systemProcesses,
      httpListener: new Monitoring(options.listens ? new SystemHttpListener() : undefined),
      ringIds,
      supervisor: new SystemSupervisor(logs('main'), plan.code, !hasOwnThread),
      listener,
      uid: process.getuid?.() ?? -1,
      hostPorts: new Map<symbol, unknown>([
        [HistoryStore, history],
        [LoadedModules, loadedModules()],
        [NodeMemory, systemMemory()],
        [Terminator, systemTerminator()],
        ...(options.isTest ? [[TestHost, true] as const] : []),
        ...(hasOwnThread ? [[ImportableEngines, true] as const] : []),
      ]),
      recentLog,
    };
    const executive = checkedExecutive(configuration, plugins, ports);
    const running = reportPlugins({ ...plan, found: plan.order, problems: [] }, [], undefined, plugins);
    for (const [key, entry] of [...reportKeys(running), ...declaredSettingKeys(installed)])
      executive.database.set(key, entry);
    const ended = new AbortController();
    const events: NameEvents = {
      conflict: (refusal) => built.refuse(refusal),
      replaced: (refusal) => built.yieldName(refusal),
    };
    void watchSharedNames(options.nodes, nodeId, host, log, events, ended.signal);
    const built = new MemberNode(nodeId, executive, configuration, read, () => {
      ended.abort();
      programLog.flush();
    });
    return built;
  }

  /** @throws CoterieError if a part cannot be started */
  async start(): Promise<void> {
    try {
      await this.executive.start();
    } catch (error) {
      this.cleanUp();
      this.configuration.secrets.redactor.rethrow(error);
    }
  }

  /** Puts a discovered nodelist into force. @throws CoterieError if the executive refuses it */
  setNodes(nodes: readonly ListedNode[]): void {
    // The plan objects to new addresses, because corosync nodes would keep the old ones. There are none in such a ring.
    const reload = planReload(this.configuration, this.read(nodes), this.executive.database);
    this.executive.reload(reload);
    this.configuration = reload.configuration;
  }

  report(problem: Problem | undefined): void {
    reportProblem(this.executive.database, 'http', 'keys', problem);
  }

  refused(limit: Limit, count: number | undefined): void {
    this.executive.refusals.of('http').report(limit, count);
  }

  leave(reason: string): void {
    this.isLeaving = true;
    void this.executive.leave(reason);
  }

  /** Leaves in an orderly way. The program learns the reason, unless it has already begun to close the member. */
  private yieldName(refusal: Error): void {
    if (this.isLeaving) return;
    this.refusal = refusal;
    this.leave(refusal.message);
  }

  /** Stops the node at once. An orderly stop would keep serving while it waits to hand over its state. */
  private refuse(refusal: Error): void {
    this.refusal = refusal;
    void this.executive.fail(refusal);
  }
}

/** @throws CoterieError with all problems that the plugins find */
function checkedExecutive(
  ...[configuration, plugins, ports]: ConstructorParameters<typeof Executive>
): Executive {
  try {
    const executive = new Executive(configuration, plugins, ports);
    publishVersion(executive.database);
    const wrong = executive.check().filter(({ severity }) => severity === 'error');
    if (wrong.length > 0) throw refused(wrong.map(({ message }) => message).join('\n'));
    return executive;
  } catch (error) {
    return configuration.secrets.redactor.rethrow(error);
  }
}

function memory(): Storage {
  const files = new Map<string, Uint8Array>();
  const write = (name: string, bytes: Uint8Array) => void files.set(name, bytes.slice());
  return {
    read: (name) => files.get(name),
    write,
    save: (name, bytes) => Promise.resolve(write(name, bytes)),
  };
}
