import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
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

/** Milliseconds for a daemon to stop, as in the unit, and to become ready. */
const TIMEOUT = 100_000;
/** Milliseconds after which the command says what it is waiting for, and between two such lines. */
const SILENCE = 5000;

/** The daemon of this machine: a unit of systemd if the installation has one, otherwise a detached process. */
export class Service {
  private readonly runDir = defaultRunDir();

  private constructor(
    readonly kind: 'systemd' | 'detached',
    private readonly installation: Installation,
    /** The folder of the package of the command `coterie`. */
    private readonly cli: string,
    private readonly say: (line: string) => void,
  ) {}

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
          `the daemon cannot become ready: ${unusable.join('; ')}. Install the versions that "coterie status" shows on the other nodes, and repeat the command`,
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
    const core = dirname(createRequire(join(this.cli, 'package.json')).resolve('@coterie/core/package.json'));
    const args = ['-c', conf, ...(project === undefined ? [] : ['--project', project])];
    if (!(await this.listens())) {
      await run(process.execPath, join(core, 'bin', 'coteried.js'), ...args).catch(async (error: unknown) => {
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

  private async stop(): Promise<void> {
    const { unit } = this.installation;
    if (this.kind === 'systemd' && (await isLoaded(unit!))) await run('systemctl', 'stop', unit!);
    // A daemon that starts listens before it writes its pid, and one that stops removes its pid before it has saved
    // all.
    let pid: number | undefined;
    await waitFor(TIMEOUT, async () => {
      if (pid === undefined) {
        if (!(await this.listens())) return undefined;
        pid = this.pid();
        if (pid !== undefined) process.kill(pid, 'SIGTERM');
      }
      return pid === undefined || isDaemon(pid) ? 'the earlier daemon has not stopped' : undefined;
    });
  }

  private pid(): number | undefined {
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

async function run(program: string, ...args: readonly string[]): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { cwd: '/' })).stdout;
  } catch (cause) {
    const { stderr = '', message } = cause as Error & { stderr?: string };
    throw refusal(`"${[program, ...args].join(' ')}" has failed: ${stderr.trim() || message}`, cause);
  }
}
