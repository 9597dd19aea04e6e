import { hostname } from 'node:os';
import { pathToFileURL } from 'node:url';
import {
  Executive,
  FileStorage,
  HistoryFiles,
  LISTED_PROJECT,
  RecentLines,
  ReservedRingIds,
  StoredRingId,
  SystemHttpListener,
  SystemTimers,
  findPackage,
  hostSdk,
  listedProject,
  loadConfiguration,
  loadPlugins,
  namesToResolve,
  packageFiles,
  planPlugins,
  readHost,
  systemClock,
  systemProcesses,
  systemRandom,
  type Configuration,
  type Ending,
  type ExecutivePorts,
  type PluginPlan,
  type StreamListener,
} from '@coterie/core';
import type { Logger, NodeId, Storage } from '@coterie/sdk';
import type { MemberConfiguration } from './configuration.js';
import { logsTo, type Log } from './log.js';
import { MemoryHistory } from './memory-history.js';
import { Monitoring } from './monitoring.js';
import { OWN, filesWithOwnPlugin } from './own-plugin.js';
import { refused } from './refused.js';
import { ringIdsFromClock } from './ring-ids.js';
import { watchSharedNames } from './shared-names.js';

/** The engines of every member, besides those that the program names. */
const ENGINES = [
  '@coterie/engine-checkpoints',
  '@coterie/engine-confdb',
  '@coterie/engine-cpg',
  '@coterie/engine-history',
  '@coterie/engine-locks',
  '@coterie/engine-quorum',
  '@coterie/metrics',
  '@coterie/store-leveldb',
  '@coterie/transport-knet',
];

const timers = new SystemTimers(systemClock);

/** The executive of a member, in whatever thread. */
export class MemberNode {
  readonly ready: Promise<void>;
  readonly ended: Promise<Ending>;

  private constructor(
    readonly nodeId: NodeId,
    private readonly executive: Executive,
    private readonly cleanUp: () => Promise<void>,
  ) {
    this.ready = executive.ready;
    this.ended = executive.ended.finally(cleanUp);
  }

  /**
   * Builds the node, and starts nothing.
   * @param node its id. Undefined: the host tells
   * @throws CoterieError with all problems of the options and of the engines
   */
  static async build(
    options: MemberConfiguration,
    node: string | undefined,
    listener: StreamListener,
    log: Log,
  ): Promise<MemberNode> {
    const plan = planOf(options);
    const configuration = await configurationFrom(options, node, plan, log);
    const { plugins, problems } = await loadPlugins(plan.order, {
      importModule: (path) => import(pathToFileURL(path).href) as Promise<unknown>,
      timers,
      clock: systemClock,
    });
    if (problems.length > 0) throw refused(problems.map(({ message }) => message).join('\n'));
    const recentLog = new RecentLines(systemClock);
    const logs = logsTo((level, message) => {
      if (!options.listens && message.startsWith('metrics: metrics are at')) return;
      recentLog.add(level === 'warn' ? 'warning' : level, message);
      log(level, message);
    });
    const storage = options.folder === undefined ? memory() : new FileStorage(options.folder);
    const files =
      options.history === undefined
        ? undefined
        : new HistoryFiles(options.history, systemClock, logs('main'));
    const executive = new Executive(configuration, plugins, {
      clock: systemClock,
      timers,
      random: systemRandom,
      storage,
      logs,
      processes: systemProcesses,
      httpListener: new Monitoring(options.listens ? new SystemHttpListener() : undefined),
      ringIds: ringIds(options, configuration.local.nodeId, storage, logs('totem')),
      listener,
      uid: process.getuid?.() ?? -1,
      history: files ?? new MemoryHistory(),
      recentLog,
    });
    const wrong = executive.check().filter(({ severity }) => severity === 'error');
    if (wrong.length > 0) throw refused(wrong.map(({ message }) => message).join('\n'));
    const stopWatching = watchSharedNames(options.nodes, logs('main'));
    return new MemberNode(configuration.local.nodeId, executive, async () => {
      stopWatching();
      await files?.close();
    });
  }

  /** @throws CoterieError if a part cannot be started */
  async start(): Promise<void> {
    try {
      await this.executive.start();
    } catch (error) {
      await this.cleanUp();
      throw error;
    }
  }

  leave(reason: string): void {
    void this.executive.leave(reason);
  }
}

function planOf({ engines, from }: MemberConfiguration): PluginPlan {
  const folders = new Map([[OWN.name, OWN.folder]]);
  for (const name of [...ENGINES, ...engines]) {
    const folder =
      findPackage(name, import.meta.dirname, packageFiles) ?? findPackage(name, from, packageFiles);
    if (folder === undefined) throw refused(`the engine ${name} is not installed`);
    folders.set(name, folder);
  }
  const plan = planPlugins(LISTED_PROJECT, hostSdk(), listedProject(folders, filesWithOwnPlugin));
  const errors = plan.problems.filter(({ severity }) => severity === 'error');
  if (errors.length > 0) throw refused(errors.map(({ message }) => message).join('\n'));
  return plan;
}

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
async function configurationFrom(
  { text, key }: MemberConfiguration,
  node: string | undefined,
  { found }: PluginPlan,
  log: Log,
): Promise<Configuration> {
  const source = { file: 'join', text, ...(node === undefined ? {} : { node }) };
  const pluginSchemas = new Map(
    found.flatMap(({ manifest, schema }) => (schema === undefined ? [] : [[manifest.name, schema]])),
  );
  const { configuration, problems } = loadConfiguration({
    ...source,
    pluginSchemas,
    host: await readHost(namesToResolve({ ...source, pluginSchemas })),
    transports: found.flatMap(({ manifest }) => manifest.transports),
    // Whoever loads a configuration wipes the key.
    ...(key === undefined
      ? {}
      : { key: { file: 'the key', bytes: new Uint8Array(key), readableByOthers: false } }),
  });
  if (configuration !== undefined) {
    for (const { code, message } of problems) log('warn', `${code}: ${message}`);
    const { transportSettings: settings } = configuration;
    const knet = settings.knet && { knet: { ...settings.knet, comparesClusterNames: true } };
    return { ...configuration, transportSettings: { ...settings, ...knet } };
  }
  const errors = problems.filter(({ severity }) => severity === 'error');
  const host = errors.some(({ code }) => code === 'COTERIE_E_CONFIG_LOCAL_NODE')
    ? ` Name the member that this program is with "node" (this host is ${hostname()}).`
    : '';
  throw refused(errors.map(({ message }) => message).join('\n') + host);
}

function ringIds(
  { folder }: MemberConfiguration,
  nodeId: NodeId,
  storage: Storage,
  log: Logger,
): ExecutivePorts['ringIds'] {
  if (folder === undefined) return ringIdsFromClock(() => systemClock.wall());
  return new ReservedRingIds(new StoredRingId(storage, nodeId, log), storage, log);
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
