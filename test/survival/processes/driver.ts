import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '@coterie/sdk';
import { program, root, type Need } from '@coterie/test-support';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import {
  MACHINES,
  type DiskState,
  type Driver,
  type Ending,
  type Launch,
  type Setup,
  type Status,
  type Stored,
  type Timing,
} from '../driver.js';
import { NAME, type LedgerClient } from '../ledger.js';
import { valuesIn } from '../values.js';
import { ProcessNode, type Tuning } from './node.js';
import type { Files } from './volume.js';

export const NEEDS: readonly Need[] = [root, ...['ip', 'iptables', 'setpriv', 'mount'].map(program)];

/** Daemons or members, each in a network namespace and with a file system of its own. */
export class ProcessDriver implements Driver {
  /** Has the logs. */
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-survival-'));
  /** The file that {@link restore} takes. */
  lastBackup = '';
  private readonly nodes: readonly ProcessNode[];
  private readonly copies = new Map<string, Files>();
  private readonly began = performance.now();
  private readonly clients: AbortController[] = [];
  private isCut = false;

  private constructor(
    readonly hosts: Hosts,
    setup: Setup,
    tuning: Tuning,
    readonly timing: Timing,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.nodes = MACHINES.map(
      (id) => new ProcessNode(id, join(this.folder, `node${id}`), hosts, setup, tuning),
    );
  }

  /** @param signal makes {@link sleep} throw, and so ends a run */
  static async create(
    setup: Setup,
    tuning: Tuning,
    timing: Timing,
    signal?: AbortSignal,
  ): Promise<ProcessDriver> {
    shareCompileCache();
    return new ProcessDriver(await Hosts.create(MACHINES), setup, tuning, timing, signal);
  }

  async dispose(keepLogs: boolean): Promise<void> {
    for (const client of this.clients) client.abort();
    await this.hosts.dispose();
    for (const { volume } of this.nodes) volume.remove();
    if (!keepLogs) rmSync(this.folder, { recursive: true });
  }

  at(node: NodeId): ProcessNode {
    return this.nodes[node - 1]!;
  }

  /** Runs the command `coterie` of the node's release, without input. */
  coterie(node: NodeId, ...args: string[]): Promise<Outcome> {
    const { checkout, calls } = this.at(node);
    const command = [join(checkout, 'packages/cli/bin/coterie.js'), ...args];
    const options = {
      cwd: checkout,
      env: { ...process.env, COTERIE_RUN_DIR: calls.runDir },
      timeout: this.timing.deadlineMs,
    };
    return new Promise((resolve) => {
      execFile(process.execPath, command, options, (error, out, err) =>
        resolve({
          code: error === null ? 0 : Number(error.code ?? -1),
          output: (out + err).replaceAll(/\s+/g, ' '),
        }),
      ).stdin?.end();
    });
  }

  now(): number {
    return performance.now() - this.began;
  }

  async sleep(milliseconds: number): Promise<void> {
    await sleep(milliseconds);
    this.signal?.throwIfAborted();
  }

  diskWrites(node: NodeId, count: number): Promise<void> {
    return this.at(node).volume.changes(/^(ledger|locks)/, count, this.timing.settleMs);
  }

  start(node: NodeId, launch: Launch): void {
    this.at(node).start(launch);
  }

  async reload(nodes: readonly NodeId[], listed: readonly NodeId[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.at(node).reload(listed)));
  }

  async end(node: NodeId, how: Ending): Promise<void> {
    await this.at(node).end(how);
    // A child of the node may still have its files open.
    await this.hosts.powerOff(node);
  }

  isUp(node: NodeId): boolean {
    return this.at(node).isUp;
  }

  async cut(nodes: readonly NodeId[]): Promise<void> {
    if (nodes.length > 0)
      await this.hosts.partition(
        nodes,
        MACHINES.filter((node) => !nodes.includes(node)),
      );
    else if (this.isCut) await this.hosts.heal();
    this.isCut = nodes.length > 0;
  }

  status(node: NodeId): Promise<Status> {
    return this.at(node).calls.status();
  }

  async write(node: NodeId, value: string): Promise<boolean> {
    return (await this.at(node).calls.ledger('add', value)) !== undefined;
  }

  read(node: NodeId): Promise<readonly string[] | undefined> {
    return this.at(node).calls.ledger('all');
  }

  client(node: NodeId): LedgerClient {
    const end = new AbortController();
    this.clients.push(end);
    return this.at(node).calls.client(end.signal);
  }

  lock(node: NodeId): Promise<bigint | undefined> {
    return this.at(node).calls.lock();
  }

  async failEngine(node: NodeId): Promise<void> {
    await this.at(node).calls.ledger('fail');
  }

  force(node: NodeId): Promise<void> {
    return this.at(node).calls.force();
  }

  async setDisk(node: NodeId, state: DiskState): Promise<void> {
    if (state === 'read-only') await this.end(node, 'crash');
    this.at(node).volume.set(state);
  }

  stored(node: NodeId): Stored {
    return this.at(node).volume.stored();
  }

  saveFolder(node: NodeId, copy: string): void {
    this.copies.set(copy, this.at(node).volume.files());
  }

  replaceFolder(node: NodeId, copy?: string): void {
    this.at(node).volume.replace(copy === undefined ? undefined : this.copies.get(copy));
  }

  damageStore(node: NodeId): void {
    this.at(node).volume.damage(`${NAME}_${node}.store`);
  }

  async backup(node: NodeId): Promise<readonly string[] | undefined> {
    const file = join(this.folder, `${this.now()}.backup`);
    if ((await this.coterie(node, 'backup', file)).code !== 0) return undefined;
    this.lastBackup = file;
    return valuesIn([readFileSync(file)]);
  }

  async restore(node: NodeId): Promise<void> {
    this.replaceFolder(node);
    const { code, output } = await this.coterie(
      node,
      'restore',
      this.lastBackup,
      this.at(node).volume.folder,
    );
    if (code !== 0) throw new Error(`restore on node ${node}: ${output}`);
  }
}
