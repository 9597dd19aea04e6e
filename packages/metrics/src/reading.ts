import type { Database, LinkStatus, Nodelist, ObservedEngine, Observations, VoteCount } from '@coterie/sdk';
import type { Durations } from './durations.js';
import type { SupervisedProgram } from './programs.js';

/** A number that a plugin has counted under this name. */
export interface PluginCount {
  readonly plugin: string;
  readonly name: string;
  readonly value: number;
}

/** What is known of the node at the moment of a scrape. */
export interface Reading {
  readonly observations: Observations;
  readonly database: Database;
  readonly counts: ReadonlyMap<string, number>;
  /** Those of the counts that are a plugin's. */
  readonly plugins: readonly PluginCount[];
  readonly engines: readonly ObservedEngine[];
  readonly links: readonly LinkStatus[];
  readonly nodelist: Nodelist;
  /** Undefined if nobody counts votes. */
  readonly votes: VoteCount | undefined;
  readonly rotations: Durations;
  readonly interruptions: Durations;
  readonly loopDelays: Durations;
  /** New rings by the reason. */
  readonly changes: ReadonlyMap<string, number>;
  readonly programs?: readonly SupervisedProgram[];
  /** The nodes that keep stalling the ring. */
  readonly sick?: readonly (readonly [nodeId: string, state: string])[];
  /** The text of a key of the database; empty if there is none. */
  setting(key: string): string;
}

/** The counters of the executive. `pg` is corosync's name for the send queue, and a likely name of a plugin too. */
const EXECUTIVE = /^stats\.(srp\.|transport\.|service\.dropped\.|pg\.(msg_reserved|msg_queue_avail)$)/;

export function pluginCounts(counts: Reading['counts']): PluginCount[] {
  const found: PluginCount[] = [];
  for (const [key, value] of counts) {
    const [, plugin, name] = /^stats\.([^.]+)\.(.+)$/s.exec(key) ?? [];
    if (plugin !== undefined && name !== undefined && !EXECUTIVE.test(key))
      found.push({ plugin, name, value });
  }
  return found;
}

/** The name of a node as corosync's tools show it. */
export function nodeName({ nodelist }: Reading, nodeId: number): string {
  const node = nodelist.nodes.find((each) => each.nodeId === nodeId);
  return node?.name ?? node?.address ?? String(nodeId);
}
