import type { ClusterOptions, SocketTransportName } from '@coterie/testkit';
import { describeFault, type Fault } from './fault.js';

/** Describes the cluster on which a schedule runs, and the traffic that its programs send. */
export interface Setting {
  /**
   * The cluster's options, in a form that can be stored as JSON. They cannot include your own plugins or transports.
   */
  readonly cluster: Omit<ClusterOptions, 'plugins' | 'transport'> & {
    readonly transport?: SocketTransportName;
  };
  /** The effective token timeout in milliseconds. */
  readonly token: number;
  /**
   * Whether nodes can lose the files that store their ring ids. Ring ids may then repeat, so only liveness is checked.
   */
  readonly forgetful: boolean;
  /** The time that a packet takes from its sender to its receiver, in milliseconds. */
  readonly latency: number;
  readonly talk: Traffic;
  /** The value of `totem.accelerated_window` for individual nodes, keyed by node id. Other nodes use the default. */
  readonly windows?: Readonly<Record<string, number>>;
  /** The fraction of the messages in the process group `blue` that use safe delivery. By default, none do. */
  readonly safe?: number;
}

/** Describes the messages that the programs of a cluster send. The programs send in rounds, and only during bursts. */
export interface Traffic {
  readonly seed: number;
  /** The time between two rounds of messages, in milliseconds. */
  readonly every: number;
  /** The probability that a program sends a message in a round that is part of a burst. */
  readonly chance: number;
  /** The size of the largest message, in bytes. */
  readonly size: number;
  /** The fraction of all rounds that are part of a burst, from 0 to 1. */
  readonly share: number;
}

/** A fault, and the virtual time in milliseconds at which it is injected. */
export interface Step {
  readonly at: number;
  readonly fault: Fault;
}

/**
 * A schedule that is given as an explicit list of steps. The steps do not depend on chance, so you can remove some of
 * them and run the script again.
 */
export interface Script extends Setting {
  /**
   * Whether to wait until all nodes have formed one ring before the first fault. The wait lasts at most ten token
   * timeouts.
   */
  readonly ring: boolean;
  readonly steps: readonly Step[];
}

/** Formats a script as human-readable text: first the cluster and its traffic, and then one line per step. */
export function describeScript(script: Script): string {
  const { cluster, token, latency, talk, windows, safe, ring, forgetful, steps } = script;
  const { nodes, nodelist, config, uptime = 0, transport, links = 1 } = cluster;
  const ids = typeof nodes === 'number' ? `1 to ${nodes}` : nodes.join(' ');
  const said =
    talk.chance === 0
      ? 'nobody says anything'
      : `every ${talk.every.toFixed(0)} ms each program says up to ${talk.size} bytes with probability ${talk.chance.toFixed(2)}` +
        (talk.share < 1 ? `, in ${(100 * talk.share).toFixed(0)} % of the time` : '');
  return [
    `nodes ${ids}; token ${token} ms; latency ${latency.toFixed(2)} ms; ${said}`,
    ...(transport === undefined
      ? []
      : [`transport ${transport} with ${links === 1 ? 'one link' : `${links} links`}`]),
    ...(config === undefined ? [] : [`configuration ${JSON.stringify(config)}`]),
    ...(nodelist === undefined ? [] : [`nodelist ${JSON.stringify(nodelist)}`]),
    ...(windows === undefined ? [] : [`accelerated windows by node ${JSON.stringify(windows)}`]),
    ...(safe === undefined ? [] : [`${100 * safe} % of the messages in group blue are for safe delivery`]),
    ...(uptime === 0 ? [] : [`monotonic clocks start at ${uptime} ms`]),
    ...(ring ? ['the first fault waits for a ring of all'] : []),
    ...(forgetful ? ['only liveness is asked for: ring ids get lost'] : []),
    ...steps.map(({ at, fault }) => `${at.toFixed(3).padStart(12)}  ${describeFault(fault)}`),
  ].join('\n');
}
