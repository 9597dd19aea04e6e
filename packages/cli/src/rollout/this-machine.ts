/* The files and processes of the node on which this command runs. */
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readPlugins } from '@coterie/core';
import { addedProject, packageFiles, readPackageJson } from '@coterie/core/project';
import { nodesOf, setStateAside, settingsOf, type Service } from '@coterie/engine-admin/internal';
import { makeFolderSync } from '@coterie/sdk/client';
import { decodeText } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';
import { hasTarballs, installCommand, keepPackages, packageJsonIn, restorePackages } from 'create-coterie';
import { runsProject } from '../doctor/configuration-file.js';
import { text } from '../status/keys.js';
import { changesPlugins, refusal, type Change, type Look, type Survey } from './protocol.js';
import { readDaemon, type Reading } from './read-view.js';
import type { Machine, Trial } from './step.js';

export const BY_HAND =
  'Change one node after another by hand: run "coterie plugins add", restart the node, and wait until "coterie status" shows that it is ready';
const LOCK_FILES = ['package-lock.json', 'npm-shrinkwrap.json', 'pnpm-lock.yaml', 'yarn.lock'];

export class ThisMachine implements Machine, Disposable {
  readonly conf: string;
  /** The folder whose package.json lists the added plugins. */
  private readonly folder: string;
  /** The root of that folder's workspace. */
  private readonly root: string;
  private readonly work: string;
  private readonly received = fs.mkdtempSync(join(tmpdir(), 'coterie-rollout-'));
  private change!: Change;
  private cycledAt = new Date();

  /** @param cli the folder and the release of the package of this command */
  constructor(
    private readonly project: string,
    private readonly service: Service,
    private readonly cli: { readonly root: string; readonly version: string },
    private readonly say: (note: string) => void,
  ) {
    this.conf = service.conf;
    this.folder = addedProject(project, packageFiles) ?? project;
    this.root = installCommand(this.folder).root;
    this.work = join(this.root, '.coterie-rollout');
  }

  now = (): number => performance.now();
  sleep = (milliseconds: number): Promise<void> => sleep(milliseconds);

  async survey(change: Change): Promise<Survey> {
    this.change = change;
    const daemon = await this.read();
    // A version on trial may hang or keep crashing, and only a rollout takes it back.
    if (daemon === undefined && this.service.pid() !== undefined && this.trial() === undefined)
      throw refusal(
        'its daemon does not answer, or lacks the plugin @coterie/engine-confdb: run "coterie status" there',
      );
    if (daemon !== undefined && !runsProject(daemon.keys, this.project))
      throw refusal(
        `its daemon runs the project ${text(daemon.keys, 'runtime.daemon.project')}, not ${this.project}: name it with --project`,
      );
    if (changesPlugins(change)) this.checkInstaller();
    for (const { file, data } of change.tarballs)
      fs.writeFileSync(join(this.received, basename(file)), Buffer.from(data, 'base64'));
    const conf = decodeText(fs.readFileSync(this.conf));
    const removable = change.remove.filter(
      (name) => this.lists(name) || daemon?.view.plugins[name] !== undefined,
    );
    return {
      cluster: settingsOf(conf).get('totem.cluster_name') ?? '',
      nodelist: nodesOf(conf).map(({ id, addresses }) => `${id} ${addresses[0]}`),
      release: this.cli.version,
      isCurrent:
        changesPlugins(change) && removable.length === 0 && daemon !== undefined && this.runsTarballs(daemon),
      removable,
      engines: await this.engines(),
    };
  }

  async look(): Promise<Look> {
    const view = (await this.read())?.view;
    const pid = this.service.pid();
    return { pid, view: pid === undefined ? undefined : view, isOnTrial: this.trial() !== undefined };
  }

  async engines(): Promise<readonly string[]> {
    const { found } = readPlugins({ project: this.project });
    return found.flatMap(({ manifest }) => manifest.services.map(({ name }) => name));
  }

  stateFiles(): readonly string[] {
    return attempt(() => fs.readdirSync(this.service.stateDir)) ?? [];
  }

  /** The name of a tarball in `vendor/` depends on which tarballs the node has had before. */
  lockDigest(): string {
    const texts = LOCK_FILES.map((name) => attempt(() => fs.readFileSync(join(this.root, name), 'utf8')));
    return createHash('sha256')
      .update(texts.join().replaceAll(/file:[^"'\s]*/g, ''))
      .digest('hex');
  }

  trial(): Trial | undefined {
    const file = join(this.work, 'trial.json');
    return fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, 'utf8')) as Trial) : undefined;
  }

  mark(trial: Trial | undefined): void {
    const file = join(this.work, 'trial.json');
    if (trial === undefined) fs.rmSync(file, { force: true });
    else {
      fs.writeFileSync(`${file}.new`, JSON.stringify(trial));
      // The mark promises a complete copy, also after a power loss.
      spawnSync('sync', ['-f', this.work]);
      fs.renameSync(`${file}.new`, file);
    }
    spawnSync('sync', [this.work]);
  }

  keep(): void {
    makeFolderSync(this.work);
    fs.writeFileSync(join(this.work, '.gitignore'), '*\n');
    keepPackages(this.folder, join(this.work, 'previous'));
  }

  async install(): Promise<void> {
    const { remove, tarballs } = this.change;
    const listed = remove.filter((name) => this.lists(name));
    if (listed.length + tarballs.length > 0) this.say('changes its plugins');
    if (listed.length > 0) await this.runInstaller('remove', listed);
    if (tarballs.length > 0) await this.runInstaller('add', this.tarballs);
  }

  restore(): void {
    restorePackages(this.folder, join(this.work, 'previous'));
  }

  setAside(stateFiles: readonly string[]): void {
    const say = (line: string): void =>
      this.say(`sets the files of the new engine aside, with any writes that they hold. ${line}`);
    if (stateFiles.length > 0) setStateAside(this.service.stateDir, say, (name) => stateFiles.includes(name));
  }

  /** A crash on trial would get a node of Pacemaker fenced. One in a container has nothing to do with this node. */
  checkSupervision(): void {
    const network = (pid: string): string | undefined =>
      attempt(() => fs.readlinkSync(`/proc/${pid}/ns/net`));
    const isPacemaker = (pid: string): boolean =>
      attempt(() => fs.readFileSync(`/proc/${pid}/comm`, 'utf8')) === 'pacemakerd\n' &&
      (network(pid) ?? network('self')) === network('self');
    if (fs.readdirSync('/proc').some(isPacemaker))
      throw refusal(
        `Pacemaker runs on this node, and would have it fenced if the daemon failed. ${BY_HAND}. Stop Pacemaker on each node for its restart`,
      );
  }

  cycle(change: () => void): Promise<void> {
    this.cycledAt = new Date();
    return this.service.cycle(change, this.change.timeout);
  }

  lastError(): Promise<string | undefined> {
    return this.service.lastError(this.cycledAt);
  }

  [Symbol.dispose](): void {
    this.service.release();
    for (const folder of [this.received, ...(this.trial() === undefined ? [this.work] : [])])
      fs.rmSync(folder, { recursive: true, force: true });
  }

  private get tarballs(): string[] {
    return this.change.tarballs.map(({ file }) => join(this.received, basename(file)));
  }

  private async read(): Promise<Reading | undefined> {
    return this.service.pid() === undefined ? undefined : readDaemon(this.service.runDir);
  }

  private lists(name: string): boolean {
    const json = readPackageJson(this.folder, packageFiles);
    return [json?.dependencies, json?.optionalDependencies].some((list) => Object.hasOwn(Object(list), name));
  }

  /** A daemon keeps the code with which it has started, whatever was installed afterwards. */
  private runsTarballs({ status, view }: Reading): boolean {
    const installedAt = fs.statSync(join(this.root, 'node_modules'), { throwIfNoEntry: false })?.ctimeMs ?? 0;
    const runs = (tarball: string): boolean => {
      const { name = '', version } = packageJsonIn(tarball) ?? {};
      return installedAt < Date.parse(status.started ?? '') && (view.plugins[name] ?? version) === version;
    };
    return this.tarballs.every(runs) && hasTarballs(this.folder, this.tarballs);
  }

  private checkInstaller(): void {
    if (this.folder.includes('/node_modules/'))
      throw refusal('its daemon has no project to which plugins could be added: name one with --project');
    const [manager] = installCommand(this.folder).command as [string];
    const exists = (folder: string): boolean => fs.existsSync(join(folder, manager));
    if (!pathWithNode().split(':').some(exists))
      throw refusal(
        `it needs ${manager} to install plugins, and has none in its PATH (${process.env['PATH']})`,
      );
  }

  /** A process of its own keeps the output of the package manager out of the session, and the heartbeats going. */
  private async runInstaller(verb: 'add' | 'remove', names: readonly string[]): Promise<void> {
    const { ignoreScripts, timeout } = this.change;
    const flags = [
      `--project=${this.project}`,
      `--config=${this.conf}`,
      ...(ignoreScripts ? ['--ignore-scripts'] : []),
    ];
    const command = [join(this.cli.root, 'bin/coterie.js'), 'plugins', verb, ...flags, ...names];
    const child = spawn(process.execPath, command, {
      cwd: '/',
      env: { ...process.env, PATH: pathWithNode() },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (chunk: string) => (output = (output + chunk).slice(-4000)));
    const timer = setTimeout(() => {
      output += `\nIt was ended after ${timeout / 1000} s.`;
      attempt(() => process.kill(-child.pid!, 'SIGKILL'));
    }, timeout);
    const [code] = (await once(child, 'close').finally(() => clearTimeout(timer))) as [number | null];
    if (code !== 0) throw refusal(`"coterie plugins ${verb}" has failed:\n${output.trim()}`);
  }
}

/** sudo replaces the PATH, and npm usually lies next to Node.js. */
function pathWithNode(): string {
  return `${process.env['PATH']}:${dirname(process.execPath)}`;
}
