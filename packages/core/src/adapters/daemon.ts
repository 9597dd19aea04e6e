import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  formatProblem,
  readConfiguration,
  withSchemas,
  type Configuration,
  type Problem,
} from '@coterie/config';
import { CoterieError, value, type Database, type ErrorCode } from '@coterie/contract';
import { SOCKET_NAME } from '@coterie/contract/client';
import { defaultStateDir, guardOutput, LOOP } from '@coterie/contract/internal';
import {
  closeOnExec,
  FileStorage,
  importAsPlugin,
  lockCode,
  Logging,
  processName,
  ReservedRingIds,
  SharedFolders,
  systemClock,
  systemdNotifier,
  SystemHttpListener,
  systemProcesses,
  systemRandom,
  SystemSupervisor,
  SystemTimers,
  TraceFile,
  UnixListener,
} from '@coterie/platform';
import { importPlugin } from '@coterie/platform/modules';
import { onDemand } from '../engines/state-keys.js';
import { Executive } from '../executive.js';
import type { Ending } from '../executive-ports.js';
import { settleNetmtu } from '../assembly/netmtu.js';
import { codeOf, isSupervised } from '../plugins/code.js';
import { packageVersion } from '../plugins/installed.js';
import { loadPlugins, type LoadResult } from '../plugins/load.js';
import type { PluginPlan } from '../plugins/plan.js';
import type { PluginProblem } from '../plugins/plugin-package.js';
import { declaredSettingKeys } from '../plugins/declared-settings.js';
import { reportKeys, reportPlugins } from '../plugins/report.js';
import { failureOf } from '../plugins/thrown.js';
import { USAGE, parseCommandLine, type CommandLine } from './command-line.js';
import { DaemonConfigurationFile } from './configuration-file.js';
import { daemonPorts } from './daemon-ports.js';
import { runDetached, reportToParent } from './detach.js';
import { ExitCode, exitCodeAfter, exitCodeOf } from './exit-codes.js';
import { hostSdk, publishVersion, readPlugins } from './installation.js';
import { followLogging } from './logging-keys.js';
import { packageFiles } from './package-files.js';
import { rehearse } from './rehearsal.js';
import { Scheduling } from './scheduling.js';
import { SelfCheck } from './self-check.js';

/** Setting either key has the effect of SIGUSR2 (fplay_key_change_notify_fn in main.c). */
const DUMP_KEYS = ['runtime.blackbox.dump_flight_data', 'runtime.blackbox.dump_state'];

const timers = new SystemTimers(systemClock);
/** The number of termination signals received so far. */
let signals = 0;
/** The functions that remove the previous executive's listeners when the next one replaces it. */
const removers: (() => void)[] = [];

/** Runs coteried, and returns its exit code. */
export async function main(args: readonly string[], program: string): Promise<number> {
  let line: CommandLine | undefined;
  // The reader of the output may have ended, or its disk may be full. Neither is a reason to leave a ring.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  try {
    line = parseCommandLine(args, program);
    if (line.action === 'help') return print(USAGE);
    if (line.action === 'version')
      return print(packageVersion(join(import.meta.dirname, '../..'), packageFiles) ?? '');
    if (line.action === 'run' && !line.foreground && !line.detached) return await runDetached(program, args);
    const { configuration, plan } = await check(line);
    if (line.action === 'test') {
      const { plugins, warnings, configuration: complete } = await load(line, plan, configuration);
      for (const warning of warnings) await reportError(formatPluginProblem(warning), line);
      const problems = await rehearse(complete, plugins, line).catch(complete.secrets.redactor.rethrow);
      refuse(problems);
      for (const warning of problems) await reportError(formatProblem(warning), line);
      return print(`${line.config}: no errors`);
    }
    for (let daemon = new Daemon(line, configuration, plan); ;) {
      const code = await daemon
        .run()
        .catch(daemon.redactor.rethrow)
        .finally(() => daemon.close());
      if (code !== 'again') return code;
      const fresh = await check(line);
      daemon = new Daemon(line, fresh.configuration, fresh.plan);
    }
  } catch (error) {
    await reportError(describe(error), line);
    return error instanceof Refused ? error.exitCode : exitCodeOf(error);
  }
}

/** An error for several problems, with one line for each. */
class Refused extends Error {
  constructor(
    readonly exitCode: ExitCode,
    problems: readonly string[],
  ) {
    super(problems.join('\n'));
  }
}

/** @throws Refused if a problem is an error */
function refuse(problems: readonly Problem[]): void {
  const first = problems.find(({ severity }) => severity === 'error');
  if (first === undefined) return;
  throw new Refused(exitCodeOf(new CoterieError(first.code as ErrorCode, '')), problems.map(formatProblem));
}

type Checked = { readonly configuration: Configuration; readonly plan: PluginPlan };

/** Runs all checks that need no plugin code. @throws Refused, CoterieError */
async function check(line: CommandLine, plan: PluginPlan = readPlugins(line)): Promise<Checked> {
  const isTest = line.action === 'test';
  const { configuration, problems } = await readConfiguration(line, plan, isTest, {
    purpose: isTest ? 'check' : 'start',
    slow: (names) =>
      void reportError(`${line.config}: waiting for the resolver to answer for ${names.join(', ')}`, line),
  });
  const lines = [...plan.problems.map(formatPluginProblem), ...problems.map(formatProblem)];
  const broken = plan.problems.some(({ severity }) => severity === 'error');
  if (broken) throw new Refused(ExitCode.PLUGINS, lines);
  if (configuration === undefined) throw new Refused(ExitCode.CONFIGURATION, lines);
  if (lines.length > 0) await reportError(lines.join('\n'), line);
  return { configuration, plan };
}

/** Imports the plugins, and reads the configuration again if their code defines further settings. @throws Refused */
async function load(
  line: CommandLine,
  plan: PluginPlan,
  first: Configuration,
): Promise<LoadResult & Checked> {
  const importModule = (path: string): Promise<unknown> => importPlugin(path, plan.order);
  const loaded = await loadPlugins(
    plan.order,
    { importModule, importAsPlugin, timers, clock: systemClock },
    plan.choices?.providers,
  );
  if (loaded.problems.length > 0) {
    throw new Refused(ExitCode.PLUGINS, loaded.problems.map(formatPluginProblem));
  }
  if (loaded.schemas.size === 0) return { ...loaded, plan, configuration: first };
  first.key?.wipe();
  const { configuration, plan: complete } = await check(line, {
    ...withSchemas(plan, loaded.schemas),
    problems: [],
  });
  // The log holds on to the redactor of the first configuration.
  const secrets = configuration.secrets.after(first.secrets);
  return { ...loaded, plan: complete, configuration: { ...configuration, secrets } };
}

/** One executive on this machine, from the import of its plugins to its exit. */
class Daemon {
  readonly redactor: Configuration['secrets']['redactor'];
  private readonly logging: Logging;
  private readonly storage: FileStorage;
  private readonly trace: TraceFile | undefined;
  private readonly log;

  constructor(
    private readonly line: CommandLine,
    private readonly configuration: Configuration,
    private readonly plan: PluginPlan,
  ) {
    this.redactor = configuration.secrets.redactor;
    this.logging = new Logging(configuration.logging, line.foreground, this.redactor.text);
    this.log = this.logging.logs('main');
    const stateDir = line.stateDir ?? configuration.system.stateDir ?? defaultStateDir();
    this.storage = new FileStorage(stateDir);
    if (line.trace !== undefined)
      this.trace = new TraceFile(line.trace, configuration.local.nodeId, systemClock, this.log);
  }

  /**
   * Returns `again` if the watchdog has terminated an engine together with the executive, which then restarts without
   * that engine.
   */
  async run(): Promise<ExitCode | 'again'> {
    this.log.notice?.(`coteried ${hostSdk().version} starts as node ${this.configuration.local.nodeId}`);
    const scheduling = new Scheduling(this.configuration, this.log);
    scheduling.setNiceValue();
    closeOnExec(this.log);
    const { logs } = this.logging;
    const loaded = await load(this.line, this.plan, this.configuration);
    const { plugins, warnings, importTimes } = loaded;
    for (const { message, code } of warnings) this.log.warn(message, { code });
    const configuration = await settleNetmtu(loaded.configuration, plugins, timers);
    const file = new DaemonConfigurationFile(this.line, loaded.plan, configuration, this.logging);
    const executive = new Executive(configuration, plugins, {
      clock: systemClock,
      timers,
      random: systemRandom,
      storage: this.storage,
      logs,
      processes: systemProcesses,
      configurationFile: file,
      hostPorts: daemonPorts(file.editor, this.line.runDir),
      httpListener: new SystemHttpListener(),
      clientFiles: new SharedFolders(),
      ringIds: new ReservedRingIds(this.storage, this.configuration.local.nodeId, logs('totem')),
      listener: new UnixListener(join(this.line.runDir, SOCKET_NAME), logs('ipc')),
      uid: process.getuid?.() ?? -1,
      processName,
      observer: scheduling.observer(this.trace),
      supervisor: new SystemSupervisor(
        this.log,
        this.plan.order.filter(isSupervised).map((each) => codeOf(each, packageFiles)),
      ),
      recentLog: this.logging.recent,
    });
    const report = reportKeys(reportPlugins(this.plan, warnings, importTimes, plugins));
    for (const [key, entry] of [...report, ...declaredSettingKeys(loaded.plan)])
      executive.database.set(key, entry);
    publishVersion(executive.database);
    refuse(executive.check());
    file.attach(executive);
    followLogging(executive.database, this.logging);
    for (const key of DUMP_KEYS) onDemand(executive.database, key, () => void this.dump(executive));
    this.handleSignals(executive, file);
    if (signals > 0) return ExitCode.LEFT;
    await executive.start();
    using _check = new SelfCheck(this.storage.folder, executive.database, this.log);
    const pidFile = join(this.line.runDir, 'coteried.pid');
    const failure = failureOf(() => writeFileSync(pidFile, `${process.pid}\n`));
    // Programs and other members rely on this daemon by now.
    if (failure !== undefined) this.log.warn(`cannot write the pid file: ${failure}`);

    const supervisor = systemdNotifier(process.env, this.log);
    void executive.ready.then(async () => {
      void this.lockCode(executive.database);
      // This comes first: it starts a child, which systemd hears only from within the unit's cgroup.
      supervisor.ready();
      scheduling.setPolicy(executive.database);
      await reportToParent({ ready: true });
    });
    const ending = await executive.ended;
    if (ending.reason === LOOP && signals === 0) {
      await this.trace?.close(`${ending.kind}: ${ending.reason}`);
      return 'again';
    }
    supervisor.stopping();
    rmSync(pidFile, { force: true });
    return this.finish(ending);
  }

  /** Called when the engines have loaded their native parts. */
  private async lockCode(database: Database): Promise<void> {
    try {
      await lockCode();
    } catch (error) {
      const { message } = error as Error;
      database.set('runtime.memory.unlocked', value.string(message));
      this.log.debug(`this daemon cannot lock its code in memory: ${message}`);
    }
  }

  /** Resolves when the last lines of the log are written. */
  close(): Promise<void> {
    return this.logging.close();
  }

  private handleSignals(executive: Executive, file: DaemonConfigurationFile): void {
    for (const remove of removers.splice(0)) remove();
    const on = (event: string, listener: (error: unknown) => void): void => {
      process.on(event, listener);
      removers.push(() => process.off(event, listener));
    };
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGQUIT'] as const) {
      on(signal, () => {
        if (++signals === 1) return void executive.leave(signal);
        executive.abandon();
        process.exit(ExitCode.INTERNAL);
      });
    }
    on('SIGHUP', () => {
      file
        .reload()
        .catch((error: unknown) => this.log.error(`cannot reload the configuration: ${describe(error)}`));
    });
    on('SIGUSR2', () => void this.dump(executive));
    on('exit', () => {
      this.trace?.flushNow();
      this.logging.flush();
    });
    for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
      on(event, (error: unknown) => void executive.fail(error));
    }
  }

  private async dump(executive: Executive): Promise<void> {
    this.trace?.flush();
    try {
      const dump = JSON.stringify(executive.dump(), (_, member: unknown) =>
        typeof member === 'bigint' ? member.toString() : this.redactor.jsonMember(member),
      );
      this.log.info(`state: ${dump}`);
      await this.storage.save('state-dump.json', Buffer.from(dump));
    } catch (error) {
      this.log.error(`cannot write the state dump: ${describe(error)}`);
    }
  }

  private async finish(ending: Ending): Promise<ExitCode> {
    const code = exitCodeAfter(ending);
    this.log.notice?.(`ended: ${ending.reason}`, { exit: code });
    await this.trace?.close(`${ending.kind}: ${ending.reason}`);
    return code;
  }
}

function print(text: string): ExitCode {
  guardOutput();
  process.stdout.write(`${text}\n`);
  return ExitCode.LEFT;
}

/** Reports to the terminal, or to the command that has started this daemon in the background. */
async function reportError(text: string, line: CommandLine | undefined): Promise<void> {
  if (line?.detached) await reportToParent({ failed: text });
  else process.stderr.write(`${text}\n`);
}

function describe(error: unknown): string {
  if (error instanceof Refused) return error.message;
  if (error instanceof CoterieError) return `${error.message} [${error.code}]`;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function formatPluginProblem({ severity, message, code }: PluginProblem): string {
  return `${severity}: ${message} [${code}]`;
}
