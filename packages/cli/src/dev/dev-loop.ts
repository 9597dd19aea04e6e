import { once } from 'node:events';
import { paint, printable } from '@coterie/cli-kit';
import { build } from './build.js';
import type { Composition } from './composition.js';
import type { DevCluster } from './dev-cluster.js';
import { LogTail } from './log-tail.js';
import type { NodeProcess } from './node-process.js';
import { RingWatch } from './ring-watch.js';
import { Saves } from './saves.js';
import type { Spares } from './spares.js';

/** Milliseconds between two looks at the logs. */
const LOG_INTERVAL = 100;

export interface DevLoopOptions {
  /** The project whose files are watched. */
  readonly folder: string;
  readonly composition: Composition;
  readonly print: (line: string) => void;
  /** Starts a node of a cluster that was up again, unless `outdated` aborts first. */
  readonly revive: (node: NodeProcess, how: string, outdated: AbortSignal) => void;
}

/** Builds a project and restarts its cluster whenever a file is saved. No error of the project ends it. */
export class DevLoop {
  /** Aborts when the nodes that run now are replaced. */
  private generation = new AbortController();
  private state: 'starting' | 'up' | 'failed' = 'starting';
  private tails: readonly LogTail[] = [];

  constructor(private readonly options: DevLoopOptions) {}

  /** Called when a daemon of the cluster has exited by itself. */
  died(node: NodeProcess, how: string): void {
    this.showLogs();
    if (this.state === 'up') return this.options.revive(node, how, this.generation.signal);
    if (this.state === 'failed') return;
    this.state = 'failed';
    this.options.print(paint.bad(`Node ${node.place.nodeId} does not start (${how}). Waiting for a save.`));
  }

  async run(cluster: DevCluster, interrupted: AbortSignal): Promise<void> {
    const { folder, composition, print } = this.options;
    const ended = once(interrupted, 'abort').then(() => undefined);
    const saves = await Saves.in(folder, ({ message }) => print(paint.bad(`cannot watch: ${message}`)));
    this.tails = cluster.nodes.map(
      ({ place }) => new LogTail(place, (name) => composition.names.includes(name)),
    );
    const showing = setInterval(() => this.showLogs(), LOG_INTERVAL);
    try {
      print(paint.title(`Watching ${folder}`));
      while (!interrupted.aborted) {
        await this.rebuild(cluster, interrupted);
        const files = interrupted.aborted ? undefined : await Promise.race([saves.next(), ended]);
        if (files !== undefined) print(`\n${paint.title(`Saved: ${printable(files.join(', '))}`)}`);
      }
    } finally {
      this.generation.abort();
      clearInterval(showing);
      for (const tail of this.tails) tail.close();
      this.tails = [];
      await saves.close();
    }
  }

  private async rebuild(cluster: DevCluster, interrupted: AbortSignal): Promise<void> {
    const { folder, composition, print } = this.options;
    const { spares } = cluster;
    const began = performance.now();
    const built =
      (await build(folder, print, spares, interrupted)) && (await this.inspect(spares, interrupted));
    if (interrupted.aborted) return;
    if (!built) {
      spares.prepare();
      const old = this.state === 'up' ? ' The nodes keep running the last build.' : '';
      return print(paint.bad(`The build has failed.${old} Waiting for a save.`));
    }
    this.generation.abort();
    this.generation = new AbortController();
    this.showLogs();
    await cluster.halt();
    this.state = 'starting';
    composition.compose();
    cluster.start();
    // The next save need not wait for the ring.
    void this.announce(cluster, began, this.generation.signal);
  }

  private async inspect(spares: Spares, interrupted: AbortSignal): Promise<boolean> {
    try {
      await this.options.composition.inspect?.(interrupted, spares);
      return true;
    } catch (error) {
      if (!interrupted.aborted) this.options.print(printable((error as Error).message));
      return false;
    }
  }

  private async announce(
    { nodes, showsRing, spares }: DevCluster,
    began: number,
    outdated: AbortSignal,
  ): Promise<void> {
    const watches = showsRing ? nodes.map(({ place }) => new RingWatch(place.nodeId, place.runDir)) : [];
    const whole = watches.map(({ view }) =>
      view.until((seen) => seen?.quorate === true && seen.members.length === nodes.length),
    );
    await Promise.race([Promise.all(whole), once(outdated, 'abort')]);
    for (const watch of watches) watch.close();
    if (outdated.aborted) return;
    this.state = 'up';
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    const processes = nodes.map(({ pid }) => pid).join(', ');
    this.options.print(
      `${paint.good(`${showsRing ? 'Ready' : 'Started'} in ${seconds} s`)}, processes ${processes}. The cluster stays up; Ctrl-C ends it.`,
    );
    spares.prepare();
  }

  private showLogs(): void {
    for (const tail of this.tails) for (const line of tail.read()) this.options.print(line);
  }
}
