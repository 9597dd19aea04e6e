import { spawn, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { NodeId } from '@coterie/sdk';
import { killSilently, ROOT, until } from '@coterie/test-support';
import type { Hosts } from '@coterie/test-support/cluster/hosts';
import { writeKey } from '@coterie/test-support/cluster/keys';
import { confFile } from '@coterie/test-support/cluster/machine-files';
import type { Ending, Launch, Setup } from '../driver.js';
import { NAME } from '../ledger.js';
import { CLUSTER } from '../schedule.js';
import { Calls } from './calls.js';
import { MEMBER_PROGRAM, writeProject } from './project.js';
import { Volume } from './volume.js';

/** Settings of corosync.conf beside the defaults. */
export type Tuning = Readonly<Record<'totem' | 'quorum', Readonly<Record<string, number | string>>>>;

/** The built checkout under test. */
export const CHECKOUT = process.env['SCENARIO_PROJECT'] ?? ROOT;
const CONFIG = 'corosync.conf';
const DEADLINE_MS = 90_000;

/** A machine with a daemon or a member. */
export class ProcessNode {
  /** The built checkout that the next start runs. */
  checkout = CHECKOUT;
  /** Further variables for the next start. */
  env: NodeJS.ProcessEnv = {};
  readonly volume = new Volume();
  readonly calls: Calls;
  private child: ChildProcess | undefined;

  constructor(
    private readonly id: NodeId,
    private readonly folder: string,
    private readonly hosts: Hosts,
    private readonly setup: Setup,
    private readonly tuning: Tuning,
  ) {
    mkdirSync(folder);
    this.calls = new Calls(join(folder, 'run'), setup);
  }

  get isUp(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null;
  }

  log(): string {
    return readFileSync(`${this.folder}.log`, 'utf8');
  }

  start(launch: Launch): void {
    const project = mkdtempSync(join(this.folder, 'project-'));
    writeProject(project, this.checkout, launch.hasEngine ? this.setup : undefined);
    if (this.setup.host === 'daemon') this.configure(launch);
    const args = this.setup.host === 'daemon' ? this.daemon(project) : this.member(launch);
    const [file, ...rest] = this.hosts.on(this.id, process.execPath, ...args);
    const log = openSync(`${this.folder}.log`, 'a');
    this.child = spawn(file, rest, {
      cwd: project,
      env: { ...process.env, ...this.env },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
  }

  async end(how: Ending): Promise<void> {
    if (!this.isUp) return;
    if (how === 'crash') killSilently(this.child!.pid!);
    else this.child!.kill(how === 'stop' ? 'SIGTERM' : 'SIGKILL');
    await until(() => !this.isUp, `the end of node ${this.id}`, DEADLINE_MS);
  }

  async reload(listed: readonly NodeId[]): Promise<void> {
    this.configure({ cluster: CLUSTER, listed });
    await until(
      async () => !this.isUp || (await this.calls.listed()) !== undefined,
      `the start of node ${this.id}`,
      DEADLINE_MS,
    );
    this.child?.kill('SIGHUP');
    await until(
      async () => !this.isUp || (await this.calls.listed()) === listed.length,
      `a reload of node ${this.id}`,
      DEADLINE_MS,
    );
  }

  private settings(listed: readonly NodeId[]): Tuning {
    const twoNode = this.setup.twoNode && listed.length === 2;
    return { ...this.tuning, quorum: { ...this.tuning.quorum, ...(twoNode && { two_node: 1 }) } };
  }

  private configure({ cluster, listed }: Omit<Launch, 'hasEngine'>): void {
    const { totem, quorum } = this.settings(listed);
    const lines = (section: object): string[] => Object.entries(section).map((entry) => entry.join(': '));
    const keyfile = join(this.folder, 'authkey');
    const text = confFile(
      { byAddress: true, totem: lines({ ...totem, keyfile }), quorum: lines(quorum) },
      this.hosts,
      listed,
    );
    writeKey(this.folder, Buffer.from(keyOf(cluster).repeat(2)));
    const draft = join(this.folder, 'draft');
    const withVotes = text.replace(/^( *)nodeid: (\d+)$/gm, (line, indent: string, id: string) =>
      this.setup.nonVoters?.includes(Number(id)) ? `${line}\n${indent}quorum_votes: 0` : line,
    );
    writeFileSync(draft, withVotes.replace(/cluster_name: .*/, `cluster_name: ${cluster}`));
    renameSync(draft, join(this.folder, CONFIG));
  }

  private daemon(project: string): string[] {
    return [
      join(this.checkout, 'packages/core/bin/coteried.js'),
      ...['-f', '-c', join(this.folder, CONFIG), '--project', project, '--node', `${this.id}`],
      ...['--run-dir', this.calls.runDir, '--state-dir', this.volume.folder],
    ];
  }

  private placeOf(node: NodeId): string | object {
    const address = this.hosts.address(node);
    return this.setup.nonVoters?.includes(node) ? { ring0_addr: address, quorum_votes: 0 } : address;
  }

  private member({ cluster, listed, hasEngine }: Launch): string[] {
    const options = {
      ...{
        cluster,
        key: keyOf(cluster),
        settings: this.settings(listed),
        node: this.id,
        runDir: this.calls.runDir,
      },
      members: Object.fromEntries(listed.map((node) => [node, this.placeOf(node)])),
      engines: hasEngine ? [NAME] : [],
      folder: this.setup.folders ? this.volume.folder : false,
    };
    return [MEMBER_PROGRAM, JSON.stringify(options)];
  }
}

function keyOf(cluster: string): string {
  return createHash('sha512').update(cluster).digest('hex');
}
