import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { killAll, launch, ROOT, temporaryFolder, until } from '@coterie/test-support';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { Machine } from '@coterie/test-support/cluster/machine';
import { confFile, hostName, hostsFile, type Setup } from '@coterie/test-support/cluster/machine-files';
import { checkoutKey } from '@coterie/test-support/projects/checkout';
import { cached, sharedSync } from '@coterie/test-support/projects/shared';
import { packStock, WRITER } from '@coterie/test-support/projects/stock-plugin';
import { generate } from 'create-coterie';

export const SSHD = '/usr/sbin/sshd';
/** The machine on which the command runs. */
export const OPERATOR = 9;
const PATIENCE = 300_000;
const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const PLUGINS = '/etc/coterie/plugins';
/** A shell would split this path, and run a part of it. */
const PROJECT = '/var/lib/my shop;$(exit)';

export interface Layout extends Setup {
  /** Otherwise the checkout stands for the system package, with the plugins in /etc/coterie/plugins. */
  readonly isGenerated?: boolean;
}

/** A command that runs on the operator's machine. */
export class Running {
  output = '';
  readonly code: Promise<number | null>;

  constructor(readonly child: ChildProcess) {
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (chunk) => (this.output += chunk));
    this.code = once(child, 'close').then(([code]) => code as number | null);
  }

  says(pattern: RegExp): Promise<void> {
    return until(
      () => pattern.test(this.output) || this.child.exitCode !== null,
      () => this.output,
      PATIENCE,
      50,
    ).then(() => assert.match(this.output, pattern));
  }

  async ends(code: number, ...patterns: readonly RegExp[]): Promise<void> {
    assert.equal(await this.code, code, this.output);
    for (const pattern of patterns) assert.match(this.output, pattern);
  }
}

/** Machines in namespaces, each with an sshd and a detached daemon that runs stock 1.0.0. */
export class SshCluster implements AsyncDisposable {
  readonly folder = temporaryFolder('coterie-ssh-');
  /** While this file exists, npm waits on the nodes. */
  readonly gate = join(this.folder, 'gate');
  readonly ids: readonly number[];
  private readonly machines = new Map<number, Machine>();
  private readonly children: ChildProcess[] = [];
  private hosts: Hosts | undefined;

  constructor(private readonly layout: Layout) {
    this.ids = [1, 2, 3].slice(0, layout.nodes);
  }

  /** The folder whose package.json lists stock. */
  get plugins(): string {
    return this.layout.isGenerated ? PROJECT : PLUGINS;
  }

  async boot(): Promise<void> {
    const { folder, ids } = this;
    const all = [...ids, OPERATOR];
    const hosts = (this.hosts = await Hosts.create(all));
    for (const id of all) {
      mkdirSync(join(folder, `${id}`));
      this.machines.set(id, await Machine.boot(hosts, id, hostName(id), join(folder, `${id}`)));
      this.machine(id).write('/etc/hosts', hostsFile(hosts, all));
    }
    this.configureSsh();
    const key = randomBytes(256);
    const installed = await this.install();
    await Promise.all(
      ids.map(async (id) => {
        const machine = this.machine(id);
        machine.write('/etc/corosync/authkey', key, 0o400);
        machine.write('/etc/coterie/corosync.conf', confFile(this.layout, hosts, ids));
        await machine.must('cp', '-a', installed, this.plugins);
        if (this.layout.isGenerated) await machine.must('mv', '/etc/coterie/corosync.conf', PROJECT);
        else await machine.must('mount', '--bind', join(folder, 'root.json'), join(ROOT, 'package.json'));
        this.serve(id, 'sshd', SSHD, '-D', '-e', '-f', join(folder, 'sshd_config'));
        const [daemon, conf] = this.layout.isGenerated
          ? ['node_modules/.bin/coteried', 'corosync.conf']
          : [join(ROOT, 'packages/core/bin/coteried.js'), '../corosync.conf'];
        const project = this.layout.isGenerated ? [] : ['--project', ROOT];
        // With these flags, a restart that forgets them loses the data.
        const flags = ['-c', conf, '--state-dir', '/var/lib/elsewhere', ...project];
        await machine.must('env', `--chdir=${this.plugins}`, process.execPath, daemon, ...flags);
      }),
    );
    for (const id of ids) await this.shows(id, /"ready": true/, 'status', '--json');
  }

  machine(id: number): Machine {
    return this.machines.get(id)!;
  }

  /** Runs a program until the end of the test. */
  serve(id: number, name: string, ...command: readonly string[]): ChildProcess {
    this.machine(id).write(`/run/${name}/.keep`, '');
    const child = launch(this.machine(id).command(...command), {
      log: join(this.folder, `${name}-${id}.log`),
    });
    this.children.push(child);
    return child;
  }

  rollout(...args: readonly string[]): Running {
    const project = this.layout.isGenerated ? ['--project', PROJECT] : [];
    const command = [
      process.execPath,
      CLI,
      'rollout',
      ...args,
      '--hosts',
      this.ids.map((id) => hostName(id)).join(),
    ];
    const [program, ...rest] = this.machine(OPERATOR).command(...command, ...project);
    const env = { ...process.env, PATH: `${this.folder}/bin:${process.env['PATH']}` };
    return new Running(spawn(program, rest, { env, stdio: ['ignore', 'pipe', 'pipe'], detached: true }));
  }

  /** Waits until the output of a command of `coterie` has a match. */
  async shows(id: number, pattern: RegExp, ...args: readonly string[]): Promise<void> {
    let output = '';
    const matches = async (): Promise<boolean> =>
      pattern.test((output = (await this.machine(id).run(process.execPath, CLI, ...args)).output));
    await until(matches, () => `${pattern} on node ${id}:\n${output}`, PATIENCE, 2000);
  }

  pid(id: number): number {
    return Number(this.machine(id).read('/run/coterie/coteried.pid'));
  }

  /** Writes on the last node during `work`. Then every node must have all writes that were acknowledged. */
  async whileWriting(work: () => Promise<void>): Promise<void> {
    const id = this.ids.at(-1)!;
    const node = [process.execPath, '--input-type=module', '-e', WRITER];
    const writer = this.serve(id, 'writer', 'env', `--chdir=${this.plugins}`, ...node);
    const log = (): string => readFileSync(join(this.folder, `writer-${id}.log`), 'utf8');
    const count = (): number => Number(log().match(/^\d+$/gm)?.at(-1) ?? 0);
    const exceeds = (before: number): Promise<void> => until(() => count() > before, log, PATIENCE, 100);
    await exceeds(0);
    await work();
    await exceeds(count());
    await killAll([writer]);
    for (const each of this.ids)
      await this.shows(each, /"result": \[\]/, 'call', 'stock', 'missing', `${count()}`, '--json');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await killAll(this.children);
    await this.hosts?.dispose();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The keys and the configurations are the test's own, on both sides. */
  private configureSsh(): void {
    const { folder } = this;
    const write = (name: string, ...lines: string[]): void =>
      writeFileSync(join(folder, name), `${lines.join('\n')}\n`, { mode: 0o755 });
    for (const key of ['host', 'user'])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, key)]);
    mkdirSync(join(folder, 'bin'));
    write('bin/ssh', '#!/bin/sh', `exec /usr/bin/ssh -F ${folder}/ssh_config "$@"`);
    write('bin/coterie', '#!/bin/sh', `exec ${process.execPath} ${CLI} "$@"`);
    const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
    write('bin/npm', '#!/bin/sh', `while [ -e ${this.gate} ]; do sleep 1; done`, `exec ${npm} "$@"`);
    write('known_hosts', `* ${readFileSync(join(folder, 'host.pub'), 'utf8')}`);
    write(
      'ssh_config',
      ...[`IdentityFile ${folder}/user`, 'IdentitiesOnly yes', 'IdentityAgent none', 'BatchMode yes'],
      ...[
        `UserKnownHostsFile ${folder}/known_hosts`,
        'StrictHostKeyChecking yes',
        'KexAlgorithms curve25519-sha256',
      ],
    );
    write(
      'sshd_config',
      ...[
        `HostKey ${folder}/host`,
        `AuthorizedKeysFile ${folder}/user.pub`,
        'StrictModes no',
        'PidFile none',
      ],
      `SetEnv PATH=${folder}/bin:${dirname(process.execPath)}:${process.env['PATH']} npm_config_offline=true`,
    );
  }

  /** Returns the folder that each node receives. */
  private async install(): Promise<string> {
    const add = (folder: string): string[] => [CLI, 'plugins', 'add', packStock(folder, '1.0.0')];
    if (this.layout.isGenerated) {
      const made = sharedSync(cached('stock-daemon', checkoutKey()), (draft) => {
        const cwd = generate({ kind: 'daemon', packageName: 'shop' }, draft).project.directory;
        execFileSync('npm', ['install', '--no-audit', '--prefer-offline'], { cwd, stdio: 'pipe' });
        execFileSync(process.execPath, add(draft), { cwd, stdio: 'pipe' });
      });
      return join(made, 'shop');
    }
    const root = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { coterie?: object };
    const coterie = { ...root.coterie, project: PLUGINS };
    writeFileSync(join(this.folder, 'root.json'), JSON.stringify({ ...root, coterie }));
    const shipped = readFileSync(join(ROOT, 'packaging/coterie/files', PLUGINS, 'package.json'), 'utf8');
    const ours = shipped.replaceAll('/usr/lib/coterie/node_modules/@coterie', join(ROOT, 'packages'));
    // npm makes relative links, so it has to run at the path that the nodes use.
    const machine = this.machine(OPERATOR);
    machine.write(join(PLUGINS, 'package.json'), ours);
    await machine.must(process.execPath, ...add(this.folder), '--project', PLUGINS);
    await machine.must('cp', '-a', PLUGINS, this.folder);
    return join(this.folder, 'plugins');
  }
}
