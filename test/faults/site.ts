import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate, setTimeout as delay } from 'node:timers/promises';
import { keepFolder, now, temporaryFolder, untilNone } from '@coterie/test-support';
import type { Kind } from '@coterie/test-support/cluster/cluster';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { newKey } from '@coterie/test-support/cluster/keys';
import { Machine } from '@coterie/test-support/cluster/machine';
import { confFile, hostName, hostsFile, type Setup } from '@coterie/test-support/cluster/machine-files';
import type { TrafficClient } from '@coterie/test-support/cluster/traffic-client';
import { CONF, Node } from './node.js';

/** Milliseconds to wait for an outcome. Many daemons share the processors. */
export const PATIENCE = 90_000;

/** The machines of a scenario with their files and daemons, and the outcomes that scenarios wait for. */
export class Site {
  private constructor(
    readonly kind: Kind,
    readonly setup: Setup,
    readonly hosts: Hosts,
    readonly nodes: readonly Node[],
    /** Has the logs, and is visible on all machines. */
    readonly folder: string,
  ) {}

  /** Makes the machines and their files, and starts no daemon. */
  static async create(kind: Kind, setup: Setup): Promise<Site> {
    shareCompileCache();
    const ids = Array.from({ length: setup.nodes ?? 3 }, (_, i) => i + 1);
    const hosts = await Hosts.create(ids, setup.wiring);
    const folder = temporaryFolder('coterie-faults-');
    const key = newKey();
    const nodes: Node[] = [];
    for (const id of ids) {
      const scratch = join(folder, hostName(id));
      mkdirSync(scratch);
      const machine = await Machine.boot(hosts, id, hostName(id), scratch);
      machine.write('/etc/hosts', hostsFile(hosts, ids));
      // Nothing listens there, so names that are not in /etc/hosts fail at once.
      machine.write('/etc/resolv.conf', 'nameserver 127.0.0.1\n');
      machine.write('/etc/corosync/authkey', key, 0o400);
      machine.write(CONF, confFile(setup, hosts, ids));
      nodes.push(new Node(id, setup.corosyncOn?.includes(id) ? 'corosync' : kind, machine, `${scratch}.log`));
    }
    return new Site(kind, setup, hosts, nodes, folder);
  }

  get ids(): number[] {
    return this.nodes.map(({ id }) => id);
  }

  /** The effective token timeout with corosync's defaults, in milliseconds. */
  get token(): number {
    return 3000 + 650 * Math.max(0, this.nodes.length - 2);
  }

  node(id: number): Node {
    return this.nodes[id - 1]!;
  }

  /** Gives the nodes `on` a corosync.conf that lists only `listed`. */
  list(on: readonly number[], listed: readonly number[]): void {
    for (const id of on) this.node(id).machine.write(CONF, confFile(this.setup, this.hosts, listed));
  }

  /** Starts these nodes, and waits until they are one ring. */
  async boot(ids: readonly number[] = this.ids): Promise<void> {
    for (const id of ids) this.node(id).start();
    await this.formed(ids);
  }

  /** Waits until each node is a voter of the engines with a state. Before that, it is exempt from the quarantine. */
  async allAreVoters(): Promise<void> {
    for (const id of this.ids)
      for (const engine of ['LOCKS', 'CHECKPOINTS'])
        await this.logs(id, new RegExp(`\\[${engine} *\\] voters: ${this.ids.join(' ')} `));
  }

  /** Waits until the programs on these nodes are in one ring and one group, without any other node. */
  async formed(ids: readonly number[] = this.ids, patience = PATIENCE): Promise<void> {
    await this.until(`a ring of ${ids.join()}`, () => apart(this.clients(ids)), patience);
  }

  /** Makes the programs send a message of `size` bytes every `interval` milliseconds, until {@link delivers}. */
  load(ids: readonly number[] = this.ids, size = 200, interval = 100): void {
    for (const client of this.clients(ids)) client.send(size, 1000 * interval);
  }

  /** Ends the load, makes each program send `count` messages of `size` bytes, and waits until all have the last of each. */
  async delivers(
    ids: readonly number[] = this.ids,
    size = 200,
    count = 3,
    patience = PATIENCE,
  ): Promise<void> {
    const clients = this.clients(ids);
    const wait = (check: () => string | undefined): Promise<void> =>
      this.until(`messages of ${size} bytes`, () => ended(clients) ?? check(), patience);
    const sending = (): string | undefined => describe(clients, (one) => one.sending, 'still sends');
    for (const client of clients) if (client.sending) client.stopSending();
    await wait(sending);
    for (const client of clients) client.send(size, 0, count);
    const lacks = (one: TrafficClient): boolean =>
      clients.some(
        ({ self, sent }) => one.last.get(self)?.counter !== sent - 1 || !one.last.get(self)?.sound,
      );
    await wait(() => sending() ?? describe(clients, lacks, 'lacks some'));
  }

  /** Watches the programs under load for `duration`, and returns the longest time in which one of them got no message. */
  async longestGap(ids: readonly number[], duration: number): Promise<number> {
    const from = now();
    await delay(duration);
    const to = now();
    // Timers run before I/O: if this process was held up, the programs' latest lines are still unread.
    await setImmediate();
    const gaps = this.clients(ids).flatMap(({ lines }) => {
      const times = lines
        .filter(({ kind, at }) => kind === 'got' && at > from && at < to)
        .map(({ at }) => at);
      return [...times, to].map((at, i) => at - (times[i - 1] ?? from));
    });
    return gaps.reduce((longest, gap) => Math.max(longest, gap), 0);
  }

  /** Returns a counter below `stats.srp.` of a node's daemon. */
  async counter(id: number, name: string): Promise<number> {
    const shown = await this.node(id).machine.must(
      'corosync-cmapctl',
      '-m',
      'stats',
      '-g',
      `stats.srp.${name}`,
    );
    return Number(shown.split('=')[1]);
  }

  /** Waits until the token has come to a node so many times after an absence of at least `absenceMs`, as on an idle ring. */
  async tokenReturns(id: number, times: number, absenceMs: number): Promise<void> {
    let last = { count: NaN, since: 0, seen: 0 };
    let returns = 0;
    await this.until(`the idle token at node ${id}`, async () => {
      const asked = now();
      const count = await this.counter(id, 'orf_token_rx');
      if (count === last.count) last.seen = asked;
      else {
        if (last.seen - last.since >= absenceMs) returns++;
        last = { count, since: now(), seen: 0 };
      }
      return returns >= times ? undefined : `it has returned ${returns} times`;
    });
  }

  /** Waits until the log of a node matches, or that of one of several. */
  async logs(id: number | readonly number[], pattern: RegExp, patience = PATIENCE): Promise<void> {
    const missing = (): string | undefined =>
      [id].flat().some((each) => pattern.test(this.node(each).log())) ? undefined : 'it is missing';
    await this.until(`${pattern} in the log of node ${String(id)}`, missing, patience);
  }

  /** Runs `coterie` on a node until its output matches, and returns that output. */
  async shows(id: number, pattern: RegExp, command = 'status'): Promise<string> {
    let output = '';
    await this.poll(`${pattern} from "coterie ${command}" on node ${id}`, async () => {
      ({ output } = await this.node(id).coterie(...command.split(' ')));
      return pattern.test(output) ? undefined : output;
    });
    return output;
  }

  /** As {@link until}, for a check that starts a program. That costs CPU time, so the pauses grow with the wait. */
  poll(what: string, check: () => Promise<string | undefined>): Promise<void> {
    const began = now();
    return this.until(what, async () => {
      const missing = await check();
      if (missing !== undefined) await delay(Math.min((now() - began) / 4, 2000));
      return missing;
    });
  }

  /** Waits until `check` returns undefined instead of what is missing. Fails at once if a daemon ends by itself. */
  async until(
    what: string,
    check: () => string | undefined | Promise<string | undefined>,
    patience = PATIENCE,
  ): Promise<void> {
    await untilNone(
      () => {
        this.mustBeAlive();
        return check();
      },
      what,
      patience,
    );
  }

  mustBeAlive(): void {
    const crashes = this.nodes.flatMap(({ crash }) => crash ?? []);
    if (crashes.length > 0) throw new Error(crashes.join('\n'));
  }

  /** Ends all processes on the machines. With `keep`, the folder stays and gets the events of the programs. */
  async dispose(keep: boolean): Promise<void> {
    if (keep) keepFolder(this.folder);
    await this.hosts.dispose();
    if (!keep) return rmSync(this.folder, { recursive: true, force: true });
    for (const { id, clients } of this.nodes) {
      const rows = clients.flatMap(({ lines }) => lines.map((line) => `${JSON.stringify(line)}\n`));
      writeFileSync(join(this.folder, `${hostName(id)}-program.log`), rows.join(''));
    }
  }

  private clients(ids: readonly number[]): TrafficClient[] {
    return ids.map((id) => this.node(id).client);
  }
}

function describe(
  clients: readonly TrafficClient[],
  is: (client: TrafficClient) => boolean,
  what: string,
): string | undefined {
  const found = clients.find(is);
  return found && `the program on node ${found.nodeId} ${what}`;
}

function ended(clients: readonly TrafficClient[]): string | undefined {
  const found = clients.find(({ over }) => over !== undefined);
  if (found !== undefined) throw new Error(`the program on node ${found.nodeId} has ended: ${found.over}`);
  return undefined;
}

/** Says why these programs are not in one ring and one group; undefined if they are. */
function apart(clients: readonly TrafficClient[]): string | undefined {
  ended(clients);
  const ids = clients.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  const processes = clients.map(({ self }) => self).sort();
  for (const { nodeId, quorum, view } of clients) {
    if (quorum?.members.join() !== ids.join()) return `node ${nodeId} has members ${quorum?.members.join()}`;
    if (quorum.ring !== clients[0]!.quorum?.ring) return `node ${nodeId} is in ring ${quorum.ring}`;
    if (view?.members.toSorted().join() !== processes.join())
      return `node ${nodeId} has the processes ${view?.members.join()} in its group`;
  }
  return undefined;
}
