import type { NodeId } from '@coterie/sdk';
import type { DiskState, Driver, Ending, Setup } from './driver.js';
import { isDefined } from './ledger.js';
import { Listeners } from './listeners.js';
import { Model } from './model.js';
import { Oracle } from './oracle.js';
import { CLUSTER } from './schedule.js';

type Nodes = readonly NodeId[];

/** Acts on the machines through a driver, and keeps the model and the oracle up to date. */
export class Fleet {
  readonly model: Model;
  readonly oracle: Oracle;
  readonly listeners: Listeners;

  constructor(
    readonly driver: Driver,
    readonly setup: Setup,
    readonly tell: (line: string) => void,
  ) {
    this.model = new Model(setup);
    this.oracle = new Oracle(this.model, driver, tell);
    this.listeners = new Listeners(driver, this.oracle);
  }

  start(nodes: Nodes): void {
    this.noticeExits();
    const { model } = this;
    for (const node of nodes) {
      const machine = model.at(node);
      if (machine.life !== undefined) continue;
      const { installed: hasEngine, disk } = machine;
      const listed = model.listed.includes(node) ? model.listed : model.former!;
      machine.life = {
        listed,
        engine: hasEngine ? 'runs' : 'missing',
        mayExit: disk !== 'sound',
        values: new Set(),
      };
      machine.hasRunEngine ||= hasEngine;
      this.driver.start(node, { cluster: CLUSTER, listed, hasEngine });
      if (hasEngine && isDefined(this.setup)) this.listeners.start(node);
    }
  }

  async end(nodes: Nodes, how: Ending): Promise<void> {
    this.noticeExits();
    const running = nodes.filter((node) => this.model.at(node).life !== undefined);
    for (const node of running) this.ended(node);
    await Promise.all(running.map((node) => this.driver.end(node, how)));
  }

  async reload(nodes: Nodes): Promise<void> {
    this.noticeExits();
    const { model } = this;
    const running = nodes.filter((node) => model.running.includes(node));
    for (const node of running) model.at(node).life!.listed = model.listed;
    await this.driver.reload(running, model.listed);
  }

  async cut(nodes: Nodes): Promise<void> {
    this.model.cutOff = nodes;
    if (this.setup.twoNode && nodes.length === 1) this.oracle.doubt('two_node gives quorum to both sides');
    await this.driver.cut(nodes);
  }

  async setDisk(node: NodeId, state: DiskState): Promise<void> {
    const machine = this.model.at(node);
    if (machine.disk === state) return;
    machine.disk = state;
    if (machine.life !== undefined) machine.life.mayExit = true;
    await this.driver.setDisk(node, state);
  }

  async failEngine(node: NodeId): Promise<void> {
    const { life } = this.model.at(node);
    if (life?.engine !== 'runs') return;
    life.engine = 'failed';
    this.oracle.memoryLost();
    await this.driver.failEngine(node);
  }

  async force(node: NodeId): Promise<void> {
    const { problems } = await this.driver.status(node);
    const excluded = 'conflict' in problems || 'foreign' in problems;
    this.tell(`force on node ${node}`);
    this.oracle.forced(excluded && (await this.ready(this.model.sideOf(node))).length > 0);
    await this.driver.force(node);
  }

  async ready(nodes: Nodes): Promise<Nodes> {
    const statuses = await Promise.all(nodes.map((node) => this.driver.status(node)));
    return nodes.filter((_, i) => statuses[i]!.ready);
  }

  async areReady(nodes: Nodes): Promise<boolean> {
    return (await this.ready(nodes)).length === nodes.length;
  }

  async describe(): Promise<string> {
    const lines = this.model.running.map(async (node) => {
      const { ready, reason } = await this.driver.status(node);
      return `${node}: ${ready ? 'ready' : reason}`;
    });
    return (await Promise.all(lines)).join(' | ');
  }

  /** False: the condition did not hold in time. */
  async until(condition: () => boolean | Promise<boolean>, limitMs: number): Promise<boolean> {
    const { driver } = this;
    for (const end = driver.now() + limitMs; ; await driver.sleep(driver.timing.pollMs)) {
      const late = driver.now() >= end;
      this.noticeExits();
      if (await condition()) return true;
      if (late) return false;
    }
  }

  noticeExits(): void {
    for (const node of this.model.running) {
      if (this.driver.isUp(node)) continue;
      if (this.model.at(node).life!.mayExit) this.tell(`node ${node} has exited`);
      else this.oracle.violate('exit', `node ${node} has exited on a sound disk`);
      this.ended(node);
    }
  }

  private ended(node: NodeId): void {
    this.model.at(node).life = undefined;
    this.listeners.stop(node);
    this.oracle.memoryLost();
    if (!this.setup.folders) this.oracle.forgot([node]);
  }
}
