import type { HistoryClient, HistoryPage } from '@coterie/engine-history/client';
import { stateAfter, type Missing } from '@coterie/engine-history/internal/cli';
import type { NodeId } from '@coterie/sdk';
import { entryOf, type LogEntry } from './entry.js';

/** Milliseconds by which clocks may differ without a correction. */
const TOLERANCE = 1000;
/** This many pages of a node are read at a time: a daemon may log faster than this command reads. */
const MAX_PAGES = 32;

/** Which lines are wanted. */
export interface Filter {
  node(node: NodeId): boolean;
  entry(entry: LogEntry): boolean;
}

/** The logs of all nodes as one. It remembers what was read, also if the connection to the daemon changes. */
export class ClusterLog {
  missing: readonly Missing[] = [];
  private answering: readonly NodeId[] = [];
  /** By node, where to read on. */
  private readonly ends = new Map<NodeId, number>();
  /** Other nodes may still have older lines than these. */
  private held: LogEntry[] = [];

  constructor(private readonly filter: Filter) {}

  /** Finds out which nodes answer. */
  async look(client: HistoryClient): Promise<void> {
    const nodes = (await client.nodes()).filter(({ node }) => this.filter.node(node));
    this.answering = nodes.filter(({ state }) => state === 'answers').map(({ node }) => node);
    this.missing = nodes.flatMap(({ node, state }) => (state === 'answers' ? [] : [{ node, state }]));
  }

  /** The last `most` entries, in order. */
  async last(client: HistoryClient, most: number): Promise<readonly LogEntry[]> {
    const found: LogEntry[] = [];
    for (const node of this.answering)
      await this.unlessGone(node, async () => {
        let wanted = most;
        let asked = Date.now();
        for await (const page of client.pages(node, 'log')) {
          if (!this.ends.has(node)) this.ends.set(node, page.end);
          const entries = this.entries(node, page, asked);
          found.push(...entries);
          wanted -= entries.length;
          if (wanted <= 0) break;
          asked = Date.now();
        }
      });
    return found.sort(byTime).slice(-most);
  }

  /** What has come since, in order. The entries of the last moment follow with the next call. */
  async next(client: HistoryClient): Promise<readonly LogEntry[]> {
    const began = Date.now();
    for (const node of this.answering)
      await this.unlessGone(node, async () => {
        for (let pages = 0; pages < MAX_PAGES; pages++) {
          const asked = Date.now();
          const page = await client.read(node, 'log', { from: this.ends.get(node) ?? 0 });
          this.ends.set(node, page.end);
          if (page.lines.length === 0) return;
          this.held.push(...this.entries(node, page, asked));
        }
      });
    const entries = this.held.sort(byTime);
    this.held = entries.filter(({ at }) => at > began);
    return entries.filter(({ at }) => at <= began);
  }

  /** @param asked when this command has asked for the page, which may have taken long */
  private entries(node: NodeId, { lines, time }: HistoryPage, asked: number): LogEntry[] {
    const now = Date.now();
    const ahead = time > now + TOLERANCE ? time - now : time < asked - TOLERANCE ? time - asked : 0;
    return lines
      .map((line) => entryOf(line, node, ahead))
      .filter((entry) => entry !== undefined && this.filter.entry(entry)) as LogEntry[];
  }

  /** A node that has left the ring is asked again when it is back. */
  private async unlessGone(node: NodeId, read: () => Promise<void>): Promise<void> {
    try {
      await read();
    } catch (error) {
      this.missing = [...this.missing, { node, state: stateAfter(error) }];
      this.answering = this.answering.filter((other) => other !== node);
    }
  }
}

function byTime(a: LogEntry, b: LogEntry): number {
  return a.at - b.at;
}
