import type { ClusterOptions } from '../simulation/cluster.js';
import type { SocketTransportName } from '../simulation/socket-transports.js';
import { describeFault, type Fault } from './fault.js';

/** The cluster of a schedule, and the traffic on it. */
export interface Setting {
  /** The cluster's options in a form that fits into JSON, so without your own plugins and transports. */
  readonly cluster: Omit<ClusterOptions, 'plugins' | 'transport'> & {
    readonly transport?: SocketTransportName;
  };
  /** The effective token timeout in milliseconds. */
  readonly token: number;
  /** Whether ring id files get lost. Ring ids may then repeat, so only liveness can be checked. */
  readonly forgetful: boolean;
  /** Milliseconds from sender to receiver. */
  readonly latency: number;
  readonly talk: Traffic;
  /** `totem.accelerated_window` of single nodes, by their ids; the others have its default. */
  readonly windows?: Readonly<Record<string, number>>;
  /** The share of the messages in group blue that use safe delivery. Default: none. */
  readonly safe?: number;
}

/** The messages that the programs of a cluster send, in bursts. */
export interface Traffic {
  readonly seed: number;
  /** Milliseconds between rounds of messages. */
  readonly every: number;
  /** Probability that a program sends a message in a round of a burst. */
  readonly chance: number;
  /** Bytes of the largest message. */
  readonly size: number;
  /** Share of the rounds that are part of a burst, 0 to 1. */
  readonly share: number;
}

/** @deprecated The former name of {@link Traffic}. */
export type Talk = Traffic;

/** A fault and when it strikes, in virtual milliseconds. */
export interface Step {
  readonly at: number;
  readonly fault: Fault;
}

/** A schedule written down step by step. Nothing in it depends on chance, so it can be shortened and run again. */
export interface Script extends Setting {
  /** Whether the first fault waits for a ring of all nodes, for at most ten token timeouts. */
  readonly ring: boolean;
  readonly steps: readonly Step[];
}

/** Formats a script for people: the setting, then one line per step. */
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
