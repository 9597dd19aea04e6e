/* The real walk, sessions and steps of "coterie rollout", with the daemons of a simulated cluster. */
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { DevicePoll, NamedDevice, VoteRequest } from '@coterie/engine-quorum/messages';
import { defineEngine, table } from '@coterie/sdk/define';
import { ROOT } from '@coterie/test-support';
import { cluster, type ClusterOptions, type SimulatedCluster, type SimulatedNode } from '@coterie/testkit';
import type * as views from '../../packages/cli/dist/rollout/read-view.js';
import type * as servers from '../../packages/cli/dist/rollout/serve.js';
import type * as sessions from '../../packages/cli/dist/rollout/session.js';
import type * as steps from '../../packages/cli/dist/rollout/step.js';
import type * as walks from '../../packages/cli/dist/rollout/walk.js';
import { runDuring, serve } from './simulated-node.js';

const internal = (name: string): Promise<unknown> =>
  import(pathToFileURL(join(ROOT, `packages/cli/dist/rollout/${name}.js`)).href);
const { readDaemon } = (await internal('read-view')) as typeof views;
const { serve: serveSession } = (await internal('serve')) as typeof servers;
const { Session } = (await internal('session')) as typeof sessions;
const { Step } = (await internal('step')) as typeof steps;
const { Walk } = (await internal('walk')) as typeof walks;

const VOTEQUORUM = 5;

const engineNamed = (name: string) =>
  defineEngine({
    name,
    tables: { rows: table<true>() },
    commands: { put: ({ rows }) => void rows.set('a', true) },
  });
export const ENGINES = { shop: engineNamed('shop'), tally: engineNamed('tally') };
type Name = keyof typeof ENGINES;

export interface Layout {
  readonly votes: readonly number[];
  readonly quorum?: NonNullable<ClusterOptions['config']>[string];
}

/** A version is the names of its engines. With the word `buggy`, it reports a bug on every node but the first. */
export class RolledCluster {
  readonly c: SimulatedCluster;
  /** The nodes that the command has stopped. */
  readonly stops: number[] = [];
  /** The stops after which an engine has accepted no write, although it had done so before. */
  readonly outages: string[] = [];
  /** The version of each node that differs from `shop`. */
  readonly installed = new Map<number, string>();
  private readonly trials = new Map<number, steps.Trial | undefined>();
  /** What each daemon has said since the last restart of any node. Reading it takes most of the time. */
  private readonly readings = new Map<number, views.Reading | undefined>();
  private time = 0;
  private turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly layout: Layout) {
    this.c = cluster({
      nodes: layout.votes.length,
      nodelist: Object.fromEntries(layout.votes.map((votes, at) => [at + 1, { quorum_votes: votes }])),
      config: { quorum: layout.quorum ?? {} },
      plugins: (id) => this.enginesOf(id).map((name) => ENGINES[name]),
    });
  }

  async boot(): Promise<this> {
    for (const id of this.c.ids) this.start(id);
    await this.c.use(ENGINES.shop).put();
    await this.c.run(500);
    return this;
  }

  start(id: number): void {
    this.c.start(id);
    if (this.layout.quorum?.['device'] !== undefined) this.runDevice(this.c.node(id));
  }

  /** Returns the engines that accept a write on some node. */
  async writable(): Promise<Name[]> {
    const accepts = async (name: Name): Promise<boolean> => {
      for (const { id } of this.c.nodes.filter((node) => this.enginesOf(node.id).includes(name))) {
        const put = this.c.use(ENGINES[name], id, { timeout: 1000 }).put();
        if (await put.then(() => true).catch(() => false)) return true;
      }
      return false;
    };
    const names: Name[] = [];
    for (const name of ['shop', 'tally'] as const) if (await accepts(name)) names.push(name);
    return names;
  }

  /** Stops a node, and records the engines that have needed it. */
  async stop(id: number): Promise<void> {
    const before = await this.writable();
    this.c.leave(id);
    await this.c.runUntil(() => this.c.alive(id) === undefined);
    const after = await this.writable();
    for (const name of before) if (!after.includes(name)) this.outages.push(`${name} without node ${id}`);
  }

  /** Returns the problems as one text. Without a version, the command only restarts the nodes. */
  async rollout(version?: string, force = false): Promise<string> {
    const tarballs = version === undefined ? [] : [{ file: 'shop.tgz', data: version }];
    const change = { tarballs, remove: [], ignoreScripts: false, force, timeout: 100_000 };
    const connect = (host: string): sessions.Session => {
      const [input, output] = [new PassThrough(), new PassThrough()];
      const machine = this.machine(Number(host.slice(1)), version);
      const served = serveSession(output, input, async (operator) => new Step(machine, operator));
      const close = () => (output.end(), served.then(() => ({ code: 0, errors: '' })));
      return new Session(host, { input, output, close });
    };
    this.readings.clear();
    const walk = new Walk(change, { connect, say: () => {}, sleep: (time) => this.sleep(time) });
    return (await walk.run(this.c.nodes.map(({ id }) => `n${id}`))).problems.join('\n');
  }

  private enginesOf(id: number): Name[] {
    return (this.installed.get(id) ?? 'shop').split(' ').filter((word): word is Name => word in ENGINES);
  }

  /** The sessions work side by side, but only one of them may run the simulation at a time. */
  private inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.turn.then(work);
    this.turn = result.catch(() => undefined);
    return result;
  }

  /** The simulation rests meanwhile, because each restart has already run until the cluster was calm. */
  private async sleep(milliseconds: number): Promise<void> {
    this.time += milliseconds;
  }

  private machine(id: number, wanted: string | undefined): steps.Machine {
    const { c, installed, readings, trials } = this;
    // New files take effect only when the daemon starts.
    let files = installed.get(id) ?? 'shop';
    let kept = files;
    const engines = async (): Promise<string[]> => files.split(' ').filter((word) => word in ENGINES);
    const look: steps.Machine['look'] = async () => {
      if (!readings.has(id)) {
        await using server = await serve(c, undefined, true, id);
        readings.set(id, await runDuring(c, () => readDaemon(server.runDir)));
      }
      const view = readings.get(id)?.view;
      const bugs = id > 1 && installed.get(id)?.includes('buggy') ? ['put threw'] : [];
      const pid = this.stops.filter((each) => each === id).length;
      return { pid, view: view && { ...view, release: '1', bugs }, isOnTrial: !!trials.get(id) };
    };
    return {
      ...{ conf: '', now: () => this.time, sleep: (time) => this.sleep(time), engines },
      ...{ stateFiles: () => [], lockDigest: () => '', setAside() {}, checkSupervision() {} },
      survey: async () => ({
        ...{ cluster: '', nodelist: ['1'], release: '1', isCurrent: files === wanted, removable: [] },
        engines: await engines(),
      }),
      look: () => this.inTurn(look),
      trial: () => trials.get(id),
      mark: (trial) => void trials.set(id, trial),
      keep: () => void (kept = files),
      install: async () => void (files = wanted ?? files),
      restore: () => void (files = kept),
      lastError: async () => undefined,
      cycle: (change) =>
        this.inTurn(async () => {
          this.stops.push(id);
          await this.stop(id);
          change();
          installed.set(id, files);
          this.start(id);
          await c.settled();
          await c.run(300);
          readings.clear();
        }),
    };
  }

  /** Plays a quorum device that votes for every ring, as a real one does while the network is whole. */
  private runDevice(node: SimulatedNode): void {
    let client: ReturnType<SimulatedNode['connect']> | undefined;
    const poll = (): void => {
      if (!node.alive) return;
      this.c.schedule.after(50, poll);
      const vote = node.view && { name: 'QD', castVote: 1, ring: node.view.ring };
      if (client?.connected) client.request(VoteRequest.devicePoll, DevicePoll, vote!);
      else if (node.synchronised)
        (client = node.connect(VOTEQUORUM)).request(VoteRequest.deviceRegister, NamedDevice, { name: 'QD' });
    };
    poll();
  }
}
