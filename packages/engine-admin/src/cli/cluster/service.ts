import { execFile, type ExecFileOptions } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { printable } from '@coterie/cli-kit';
import { attempt } from '@coterie/sdk';
import { SOCKET_NAME, defaultRunDir } from '@coterie/sdk/client';
import { mayHoldSecrets } from '@coterie/sdk/host';
import { ownerOf } from '../../owner.js';
import { connectAdmin } from './admin.js';
import { keyfileOf } from '../../conf-text.js';
import { mustRunProject, workingDirectoryIn, type Installation } from './installation.js';
import { forgetLaunch, launchOf, optionOf, savedLaunch, saveLaunch, type Launch } from './launch.js';
import {
  CONF,
  contentOf,
  hasPlaceholders,
  install,
  isSample,
  mustBeWritable,
  setStateAside,
  stateDirOf,
  textIn,
} from './node-files.js';
import { nodeView } from './node-view.js';
import { refusal, waitFor } from './refusal.js';

const COROSYNC_CONF = '/etc/corosync/corosync.conf';
const QDEVICE = 'corosync-qdevice.service';

/** Milliseconds for a daemon to stop, as in the unit, and to become ready. */
const TIMEOUT = 100_000;
/** Milliseconds after which the command says what it is waiting for, and between two such lines. */
const SILENCE = 5000;

/** The daemon of this machine: a unit of systemd if the installation has one, otherwise a detached process. */
export class Service {
  /** The units that have stopped with the daemon. They stay stopped if a start of the daemon fails. */
  private readonly dependents = new Set<string>();
  /** How the daemon was started, if that is known. */
  private launch: Launch | undefined;

  private constructor(
    readonly kind: 'systemd' | 'detached',
    private readonly installation: Installation,
    /** The folder of the package of the command `coterie`. */
    private readonly cli: string,
    private readonly say: (line: string) => void,
    readonly runDir: string = defaultRunDir(),
  ) {}

  /** Finds the daemon as it runs, or as it has run last. Refuses one that `cycle` could not start in the same way. */
  static async existing(installation: Installation, cli: string, runDir: string): Promise<Service> {
    const { unit, conf } = installation;
    const hasUnit = existsSync('/run/systemd/system') && unit !== undefined && (await isLoaded(unit));
    const ofKind = (kind: Service['kind']): Service => new Service(kind, installation, cli, () => {}, runDir);
    const detached = ofKind('detached');
    const pid = detached.pid();
    const launch = pid === undefined ? savedLaunch(runDir) : launchOf(pid);
    const main = hasUnit ? Number(await property(unit, 'MainPID')) : 0;
    // Otherwise such a daemon would seem to be down, and would be stopped without a look at the votes.
    const ofUnit = main > 0 && pid === undefined ? attempt(() => launchOf(main)) : undefined;
    const itsRunDir = optionOf(ofUnit, 'run-dir') ?? ofUnit?.env['COTERIE_RUN_DIR'] ?? runDir;
    if (ofUnit !== undefined && (ofUnit.uid !== process.getuid?.() || itsRunDir !== runDir))
      throw refusal(`${unit} runs the daemon as another user, or with another run folder than ${runDir}`);
    const isDown = pid === undefined && !(await detached.listens());
    const isOfUnit = main > 0 ? (pid ?? main) === main : isDown && launch === undefined;
    const service = hasUnit && isOfUnit && (await usesUnit(installation)) ? ofKind('systemd') : detached;
    service.launch = launch;
    if (service !== detached) return service;
    if (!isDown && (pid === undefined || !launch!.isDetached || (await isMainProcess(pid))))
      throw refusal(`the node in ${runDir} is run by a container, a terminal or another supervisor`);
    if (launch !== undefined && (launch.uid !== process.getuid?.() || !existsSync(launch.cwd)))
      throw refusal(`the daemon was started by another user, or in a folder that is gone (${launch.cwd})`);
    // `coterie cluster` starts a daemon without further flags, and that daemon leaves this file.
    const hasRun = (): boolean => readdirSync(service.stateDir).some((name) => name.startsWith('ringid_'));
    if (launch === undefined && !(existsSync(conf) && attempt(hasRun)))
      throw refusal(
        `no daemon runs in ${runDir}, and neither a unit nor ${conf} tells how to start one. If this machine has a daemon, start it first`,
      );
    return service;
  }

  get conf(): string {
    return optionOf(this.launch, 'config') ?? this.installation.conf;
  }

  get stateDir(): string {
    const ofUnit = this.conf === this.installation.conf ? this.installation.stateDir : undefined;
    return optionOf(this.launch, 'state-dir') ?? ofUnit ?? stateDirOf(textIn(this.conf) ?? '');
  }

  /**
   * Stops the daemon for `change`, and starts it as it was started before. It does not wait for readiness.
   * @param timeout milliseconds for the start
   */
  async cycle(change: () => void, timeout: number): Promise<void> {
    const { unit } = this.installation;
    if (this.kind === 'systemd') {
      for (const each of await runningDependents()) this.dependents.add(each);
      // The device has stopped with a daemon that is down.
      if (this.pid() === undefined && (await property(QDEVICE, 'UnitFileState')) === 'enabled')
        this.dependents.add(QDEVICE);
    } else if (this.launch !== undefined) saveLaunch(this.runDir, this.launch);
    await this.stop(true);
    try {
      change();
    } finally {
      if (this.kind === 'systemd') {
        // A version that keeps crashing uses up the unit's limit of starts. systemd may have unloaded a stopped unit.
        await run('systemctl', 'reset-failed', unit!).catch(() => undefined);
        await runWith({ timeout }, 'systemctl', 'start', unit!);
        if (this.dependents.size > 0) await run('systemctl', 'start', '--no-block', ...this.dependents);
      } else {
        const { command = this.detachedCommand(), cwd = '/', env = process.env } = this.launch ?? {};
        await runWith({ cwd, env, timeout }, ...command);
      }
    }
  }

  /** Ends a series of cycles. The next start of a running daemon is up to its operator again. */
  release(): void {
    if (this.pid() !== undefined) forgetLaunch(this.runDir);
  }

  /** Returns what the daemon of a unit has logged last as an error. */
  async lastError(since: Date): Promise<string | undefined> {
    if (this.kind !== 'systemd') return undefined;
    const time = `--since=@${Math.floor(since.getTime() / 1000)}`;
    const ofUnit = `_SYSTEMD_UNIT=${this.installation.unit}`;
    const log = await run('journalctl', '--output=cat', '--lines=200', time, ofUnit).catch(() => '');
    return log.split('\n').findLast((line) => line.includes('COTERIE_E_'));
  }

  /** Refuses a machine that serves a cluster with another configuration file. */
  static async find(installation: Installation, cli: string, say: (line: string) => void): Promise<Service> {
    const theirs = existsSync(COROSYNC_CONF) ? textIn(COROSYNC_CONF) : undefined;
    const owner = theirs === undefined ? undefined : ownerOf(COROSYNC_CONF, theirs);
    if (owner !== undefined)
      throw refusal(`${COROSYNC_CONF} belongs to ${owner}, which manages the cluster of this machine`);
    const systemd = existsSync('/run/systemd/system');
    // Both daemons want the same ports. The unit that stands in for corosync.service has no process.
    if (systemd && Number(await property('corosync.service', 'MainPID')) > 0)
      throw refusal(
        'corosync.service runs on this machine. If it has no cluster to serve, run: systemctl disable --now corosync',
      );
    const kind = systemd && (await usesUnit(installation)) ? 'systemd' : 'detached';
    const service = new Service(kind, installation, cli, say);
    mustBeWritable(installation.conf);
    if (await service.listens()) await service.mustUseOurFile();
    return service;
  }

  /** Returns the files with which this machine is, or was, a node. Replacing its state needs `--force`. */
  configuredBy(): string[] {
    return [...new Set([this.installation.conf, CONF])].filter((file) => {
      const text = textIn(file);
      return text !== undefined && !(file === CONF ? isSample(text) : hasPlaceholders(text));
    });
  }

  /** Runs the daemon with this configuration and key, and waits until it is ready. After a kill it can be repeated. */
  async become(text: string, key: Buffer, { keepState }: { readonly keepState: boolean }): Promise<void> {
    const conf = Buffer.from(text);
    const keyfile = keyfileOf(text);
    if (!contentOf(this.installation.conf)?.equals(conf) || !contentOf(keyfile)?.equals(key)) {
      await this.stop();
      if (!keepState) setStateAside(stateDirOf(text), this.say);
      install(keyfile, key, 0o400, this.say);
      install(this.installation.conf, conf, mayHoldSecrets(text) ? 0o640 : 0o644, this.say);
    } else if (await this.needsOtherEngines()) await this.stop();
    await this.start();
    await this.ready('Check that UDP port 5405 is open between all nodes, and repeat the command', true);
  }

  /** Stops the daemon for `change`, and waits until it is ready again. */
  async restart(change: () => void): Promise<void> {
    const dependents = this.kind === 'systemd' ? await runningDependents() : [];
    await this.stop();
    try {
      change();
    } finally {
      await this.start();
      if (dependents.length > 0) await run('systemctl', 'start', '--no-block', ...dependents);
    }
    await this.ready('"coterie status" says what to do');
  }

  /** Returns whether the daemon of an earlier join waits for engines, which only a new process can load. */
  private async needsOtherEngines(): Promise<boolean> {
    const view = await nodeView(this.runDir).catch(() => undefined);
    return view?.votes === 0 && view.unusable.length > 0;
  }

  /** @param isNew ends the wait at once if the daemon lacks an engine that the cluster runs, or cannot run it */
  private async ready(advice: string, isNew = false): Promise<void> {
    let said = { at: performance.now(), waiting: '' };
    await waitFor(TIMEOUT, async () => {
      const { waiting, unusable } = await nodeView(this.runDir).catch((error: Error) => ({
        waiting: error.message,
        unusable: [],
      }));
      if (isNew && unusable.length > 0)
        throw refusal(
          `the daemon cannot become ready: ${unusable.join('; ')}. The daemon keeps running. Bring this machine up to date with "coterie rollout", giving it the cluster's plugins and all hosts, and then repeat "coterie cluster join"`,
        );
      if (waiting !== undefined && waiting !== said.waiting && performance.now() - said.at > SILENCE) {
        this.say(`The daemon is not ready yet: ${printable(waiting)}.`);
        said = { at: performance.now(), waiting };
      }
      return waiting && `the daemon is not ready: ${waiting}. ${advice}`;
    });
  }

  private async start(): Promise<void> {
    const { conf, unit, project } = this.installation;
    if (this.kind === 'systemd') {
      await run('systemctl', 'enable', (await isLoaded(unit!)) ? unit! : join(project!, unit!));
      await run('systemctl', 'start', unit!);
      return this.say(`The daemon runs as ${unit} of systemd, and starts with the machine.`);
    }
    if (!(await this.listens())) {
      await run(...this.detachedCommand()).catch(async (error: unknown) => {
        // The daemon of an interrupted command may have been faster.
        if (!(await this.listens())) throw error;
      });
    }
    this.say(
      project === undefined
        ? `The daemon runs detached, because this machine has no ${unit}. After a reboot, start it with: coteried -c ${conf}`
        : `The daemon runs detached, because ${unit === undefined ? 'the project has no unit file' : 'systemd does not run'}. After a reboot, run in ${project}: npx coteried -c corosync.conf`,
    );
  }

  private detachedCommand(): [string, ...string[]] {
    const { conf, project } = this.installation;
    const core = dirname(createRequire(join(this.cli, 'package.json')).resolve('@coterie/core/package.json'));
    const args = ['-c', conf, ...(project === undefined ? [] : ['--project', project])];
    return [process.execPath, join(core, 'bin', 'coteried.js'), ...args];
  }

  /** @param mayKill kills a detached daemon that does not stop in time, as systemd would */
  private async stop(mayKill = false): Promise<void> {
    const { unit } = this.installation;
    if (this.kind === 'systemd' && (await isLoaded(unit!))) await run('systemctl', 'stop', unit!);
    // A daemon that starts listens before it writes its pid, and one that stops removes its pid before it has saved
    // all.
    let pid: number | undefined;
    const hasStopped = async (): Promise<string | undefined> => {
      if (pid === undefined) {
        if (!(await this.listens())) return undefined;
        pid = this.pid();
        if (pid !== undefined) process.kill(pid, 'SIGTERM');
      }
      return pid === undefined || isDaemon(pid) ? 'the earlier daemon has not stopped' : undefined;
    };
    await waitFor(TIMEOUT, hasStopped).catch((error: unknown) => {
      if (!mayKill || pid === undefined) throw error;
      process.kill(pid, 'SIGKILL');
      return waitFor(TIMEOUT, hasStopped);
    });
  }

  pid(): number | undefined {
    const pid = Number(contentOf(join(this.runDir, 'coteried.pid'))?.toString());
    return pid > 0 && isDaemon(pid) ? pid : undefined;
  }

  private listens(): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(join(this.runDir, SOCKET_NAME), () => socket.destroy());
      socket.on('error', () => undefined).on('close', (failed) => resolve(!failed));
    });
  }

  private async mustUseOurFile(): Promise<void> {
    const inTheWay = `a daemon runs in ${this.runDir}`;
    await using admin = await connectAdmin(this.runDir).catch((cause: Error) => {
      throw refusal(
        `${inTheWay}, and does not tell its configuration (${cause.message}): stop it first`,
        cause,
      );
    });
    const { path } = await admin.read();
    if (path !== this.installation.conf) throw refusal(`${inTheWay} with ${path}: stop it first`);
  }
}

/** A project's unit file counts before systemd knows it. Refuses a unit that could not run the project. */
async function usesUnit(installation: Installation): Promise<boolean> {
  const { unit, project } = installation;
  if (unit === undefined) return false;
  const loaded = await isLoaded(unit);
  if (project === undefined) return loaded;
  if (process.getuid?.() !== 0) throw refusal(`cannot start ${unit}: run the command as root`);
  mustRunProject(
    installation,
    loaded ? await property(unit, 'WorkingDirectory') : workingDirectoryIn(installation),
  );
  return true;
}

async function isLoaded(unit: string): Promise<boolean> {
  return (await property(unit, 'LoadState')) === 'loaded';
}

/** False for a zombie, and for another program that has got the pid of a stale file. */
function isDaemon(pid: number): boolean {
  return attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'latin1'))?.includes('coteried') ?? false;
}

/** Whether some unit of systemd supervises this process. */
async function isMainProcess(pid: number): Promise<boolean> {
  const unit = /\/([^/\n]+\.service)$/m.exec(textIn(`/proc/${pid}/cgroup`) ?? '')?.[1];
  return unit !== undefined && Number(await property(unit, 'MainPID').catch(() => '')) === pid;
}

/** The units that systemd stops with the daemon, such as corosync-qdevice.service. */
async function runningDependents(): Promise<string[]> {
  const running: string[] = [];
  for (const unit of (await property('corosync.service', 'RequiredBy')).split(' '))
    if (unit !== '' && (await property(unit, 'ActiveState')) === 'active') running.push(unit);
  return running;
}

async function property(unit: string, name: string): Promise<string> {
  return (await run('systemctl', 'show', '--value', '--property', name, unit)).trim();
}

function run(program: string, ...args: readonly string[]): Promise<string> {
  return runWith({}, program, ...args);
}

async function runWith(
  options: Pick<ExecFileOptions, 'cwd' | 'env' | 'timeout'>,
  program: string,
  ...args: readonly string[]
): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { cwd: '/', ...options })).stdout;
  } catch (cause) {
    const { stderr = '', message } = cause as Error & { stderr?: string };
    throw refusal(`"${[program, ...args].join(' ')}" has failed: ${stderr.trim() || message}`, cause);
  }
}
