import type { AgreedSettings, NodeId, ReloadReport } from '@coterie/sdk';
import { listedNodes, settingDifferences } from '@coterie/sdk/host';
import type { ReloadResult } from './reload-wire.js';

const MAX_DIFFERENCES = 50;

/** Compares the files of the nodes in a reload. */
export class FileComparison {
  /** The nodes that their own files do not list. */
  readonly unlisted: NodeId[] = [];
  private readonly settings = new Map<NodeId, AgreedSettings>();

  add(node: NodeId, { settings, unlisted }: ReloadReport): void {
    if (settings !== undefined) this.settings.set(node, settings);
    if (unlisted) this.unlisted.push(node);
  }

  /** The nodes that no file lists. One that only its own file lacks has an error. */
  get removed(): NodeId[] {
    const { listed } = this;
    return this.settings.size === 0 ? [] : this.unlisted.filter((node) => !listed.has(node));
  }

  get differences(): string[] {
    return settingDifferences(this.settings).slice(0, MAX_DIFFERENCES);
  }

  summary(
    members: readonly NodeId[],
  ): Pick<ReloadResult, 'differences' | 'uncompared' | 'removed' | 'unreached'> {
    const { differences, removed } = this;
    const uncompared = members.filter((node) => !this.settings.has(node) && !removed.includes(node));
    const unreached = [...this.listed].filter((node) => !members.includes(node)).sort((a, b) => a - b);
    const all = Object.entries({ differences, uncompared, removed, unreached });
    return Object.fromEntries(all.filter(([, list]) => list.length > 0));
  }

  private get listed(): ReadonlySet<NodeId> {
    return new Set([...this.settings.values()].flatMap(listedNodes));
  }
}
