import { paint } from '@coterie/cli-kit';
import { printableJson } from '@coterie/sdk/portable';
import { keepConnected } from '../live/keep-connected.js';
import type { LiveNode } from '../live/node.js';
import { LiveView } from '../live/view.js';
import { ratesBetween, type Rates, type Sample } from './rates.js';
import { sample } from './sample.js';
import { topScreen, type Order } from './screen.js';

/** Milliseconds that the daemon may be late with its statistics. */
const LATE = 500;

export interface TopOptions {
  /** Seconds between two refreshes. */
  readonly interval: number;
  readonly once: boolean;
  readonly json: boolean;
}

/** Shows the rates of a node, and lets the user choose what to see. */
export class Top {
  private order: Order = 'by name';
  private paused = false;
  private rates: Rates | undefined;
  private view: LiveView | undefined;
  /** Ends the connection to a node when the user wants to see another one. */
  private leave = new AbortController();

  /** @param nodes the run folders of the nodes that can be shown @param runDir that of the first */
  constructor(
    private readonly nodes: readonly string[],
    private runDir: string,
    private readonly options: TopOptions,
  ) {}

  /** Whether the view takes the whole terminal, and the user has keys. */
  private get terminal(): boolean {
    return process.stdout.isTTY && !this.options.once && !this.options.json;
  }

  async run(): Promise<void> {
    using view = new LiveView(this.terminal, (key) => this.pressed(key));
    this.view = view;
    // Later nodes are the user's choice: one that does not run may come back, or the user goes on to the next.
    for (let patient = false; !view.signal.aborted; patient = true) {
      this.leave = new AbortController();
      const signal = AbortSignal.any([view.signal, this.leave.signal]);
      const use = (node: LiveNode) => this.follow(node, signal);
      await keepConnected(this.runDir, signal, use, (error) => view.lost(error), patient);
      if (!this.leave.signal.aborted) return;
    }
  }

  private async follow(node: LiveNode, signal: AbortSignal): Promise<void> {
    if (this.rates === undefined && this.terminal) this.view?.show(() => ['Counting …']);
    let before = await this.next(node, 0);
    while (!signal.aborted) {
      const after = await this.next(node, before.at + 1000 * this.options.interval);
      if (signal.aborted) return;
      if (!this.paused) {
        this.rates = ratesBetween(before, after);
        this.draw();
      }
      before = after;
      if (this.options.once) return;
    }
  }

  /**
   * The first sample at or after this time. It is taken just after the daemon has refreshed its statistics: otherwise
   * one interval would have two refreshes, and another one none.
   */
  private async next(node: LiveNode, due: number): Promise<Sample> {
    do await node.counted.next(1000 + LATE);
    while (performance.now() + LATE < due && !this.leave.signal.aborted && !this.view!.signal.aborted);
    return sample(node);
  }

  private draw(): void {
    const { rates, order, paused } = this;
    if (rates === undefined) return;
    const keys = this.nodes.length > 1 ? 's sort, p pause, n next node, q quit' : 's sort, p pause, q quit';
    this.view?.show(() => {
      if (this.options.json) return [printableJson(JSON.stringify(rates))];
      const lines = topScreen(rates, order);
      return this.terminal ? [...lines, '', paint.quiet(`${paused ? 'Paused. ' : ''}Keys: ${keys}`)] : lines;
    });
  }

  private pressed(key: string): void {
    if (key === 's') this.order = this.order === 'by name' ? 'busiest first' : 'by name';
    else if (key === 'p') this.paused = !this.paused;
    else if (key === 'n' && this.nodes.length > 1) {
      this.runDir = this.nodes[(this.nodes.indexOf(this.runDir) + 1) % this.nodes.length]!;
      this.paused = false;
      this.leave.abort();
    }
    this.draw();
  }
}
