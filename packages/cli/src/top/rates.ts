import type { NodeStatus, Snapshot } from '../status/snapshot.js';

/** The counters of a node at one moment. */
export interface Sample {
  /** Milliseconds of a clock that nobody sets. */
  readonly at: number;
  readonly node: Snapshot;
  readonly counters: ReadonlyMap<string, number>;
  /** By the number of the service. */
  readonly programs: ReadonlyMap<number, number>;
}

/** What this node hears from a node in a second. */
export interface NodeRates extends Pick<NodeStatus, 'nodeId' | 'name' | 'member'> {
  readonly messages: number;
  readonly bytes: number;
  /** Mean round trip in milliseconds over the fastest link; undefined if the transport does not measure it. */
  readonly latency: number | undefined;
}

export interface EngineRates {
  readonly name: string;
  readonly service: number;
  /** Messages in a second that the engine of this node sends to the ring, and that it gets from there. */
  readonly sent: number;
  readonly received: number;
  /** Handlers in a second that have taken too long. */
  readonly slow: number;
  /** Programs that are connected now. */
  readonly programs: number;
}

/** What `coterie top` shows. All rates are those of a second. */
export interface Rates extends Pick<Snapshot, 'node' | 'cluster' | 'ring' | 'quorate'> {
  /** Seconds that the rates cover. */
  readonly seconds: number;
  /** Mean milliseconds between two visits of the token; undefined if it has not come. */
  readonly token: number | undefined;
  readonly messages: number;
  readonly bytes: number;
  /** Messages that this node had to send again for others. */
  readonly resent: number;
  /** Packets of this node that wait for the token. */
  readonly queue: number;
  readonly nodes: readonly NodeRates[];
  readonly engines: readonly EngineRates[];
}

export function ratesBetween(before: Sample, after: Sample): Rates {
  const seconds = Math.max(1, after.at - before.at) / 1000;
  const rate = (key: string) => {
    const now = after.counters.get(key) ?? 0;
    const old = before.counters.get(key) ?? 0;
    // A counter that has been reset, or whose daemon has started again, counts from zero.
    return (now >= old ? now - old : now) / seconds;
  };
  const { node: id, cluster, ring, quorate, nodes: known, links } = after.node;
  const nodes = known.map(({ nodeId, name, member }): NodeRates => {
    const paths = links.flatMap(({ peer, up, latency }) =>
      peer === nodeId && up && latency ? [latency] : [],
    );
    return {
      ...{ nodeId, name, member },
      messages: rate(`stats.members.${nodeId}.rx`),
      bytes: rate(`stats.members.${nodeId}.rx_bytes`),
      latency: paths.length > 0 ? Math.min(...paths) : undefined,
    };
  });
  const visits = rate('stats.srp.orf_token_rx');
  return {
    ...{ node: id, cluster, ring, quorate, seconds },
    token: visits > 0 ? 1000 / visits : undefined,
    messages: sum(nodes.map(({ messages }) => messages)),
    bytes: sum(nodes.map(({ bytes }) => bytes)),
    resent: rate('stats.srp.mcast_retx'),
    queue: after.counters.get('stats.pg.msg_reserved') ?? 0,
    nodes,
    engines: engines(after, rate),
  };
}

function engines({ counters, programs }: Sample, rate: (key: string) => number): EngineRates[] {
  return [...counters].flatMap(([key, service]) => {
    const name = /^runtime\.services\.([^.]+)\.service_id$/.exec(key)?.[1];
    if (name === undefined) return [];
    const traffic = (direction: string) =>
      sum(
        [...counters.keys()]
          .filter((each) => each.startsWith(`runtime.services.${name}.`) && each.endsWith(`.${direction}`))
          .map(rate),
      );
    return {
      name,
      service,
      sent: traffic('tx'),
      received: traffic('rx'),
      slow: rate(`stats.${name}.slow_handlers`),
      programs: programs.get(service) ?? 0,
    };
  });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0);
}
