import type { DaemonOptions } from '@coterie/sdk/client';
import type { CallOptions } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { clientOf } from '../dist/client.js';
import { running, web, type Client } from './running.js';

/** The time of day when a test begins. */
export const START = Date.UTC(2030, 0, 1);

/** A replica of an application. Stores that are created for its `node` call the engine of a simulated node. */
export class Replica {
  readonly node: DaemonOptions;
  /** Runs before each call, and can delay the call or make it fail. */
  intercept: (name: string, args: unknown[]) => unknown = () => undefined;
  private readonly calls: string[] = [];

  /** @param engine a client for the test itself, whose calls are not recorded */
  constructor(
    readonly engine: Client,
    ready: Promise<void> = new Promise(() => undefined),
  ) {
    const open = (): never => {
      throw new Error('a store has bypassed the simulated node');
    };
    this.node = Object.assign({ open }, { ready });
    // A real member refers to itself in this way, so that its fields do not count as unknown options.
    Object.assign(open, { member: this.node });
    Object.assign(clientOf(this.node), this.recorded(engine, ''));
  }

  /** Returns the names of the calls that the stores have made since the last time. */
  takeCalls(): string[] {
    return this.calls.splice(0);
  }

  private recorded(client: Client, label: string): object {
    const methods = [...web.commands, ...web.queries].map((name) => [
      name,
      async (...args: unknown[]) => {
        this.calls.push(label + name);
        await this.intercept(name, args);
        return client.call(name, ...args);
      },
    ]);
    const withOptions = (options: CallOptions): object =>
      this.recorded(client.withOptions(options), options.linearizable ? 'linearizable ' : '');
    return { ...Object.fromEntries(methods), withOptions } as object;
  }
}

export interface Site {
  cluster: SimulatedCluster;
  here: Replica;
  there: Replica;
  /** The replicas' monotonic clock, which moves only when the test moves it. */
  now: number;
  /** Lets time pass, both for the replicas and for the cluster. */
  pass(ms: number): Promise<void>;
}

/** Starts a cluster for the current suite. Each test begins with empty tables and two new replicas. */
export function twoReplicas(): Site {
  const site = { pass: (ms) => ((site.now += ms), site.cluster.run(ms)) } as Site;
  const clocks = [performance, Date].map((clock) => [clock, clock.now] as const);
  let [one, two]: Client[] = [];
  before(async () => ([site.cluster, one, two] = await running()));
  beforeEach(async () => {
    for (const table of ['sessions', 'hits', 'cache'] as const)
      while ((await one!.removePage(table, '', null)) !== null);
    Object.assign(site, { here: new Replica(one!), there: new Replica(two!), now: 0 });
    // The mocks of `node:test` record a stack trace for each call, which is too slow for a clock.
    Object.assign(performance, { now: () => site.now });
    Object.assign(Date, { now: () => START + site.now });
  });
  afterEach(() => clocks.forEach(([clock, now]) => Object.assign(clock, { now })));
  return site;
}

export function failure(code: string): Promise<never> {
  return Promise.reject(Object.assign(new Error(code), { code }));
}
