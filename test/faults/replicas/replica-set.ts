import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { now, ROOT } from '@coterie/test-support';
import { PATIENCE, type Site } from '../site.js';
import { violations, type Operation } from './history.js';
import type { Audit, Order } from './program.js';
import { Replica } from './replica.js';

export interface Start {
  /** The machine; by default the one of the replica's last start, or the one with its id. */
  readonly host?: number;
  /** The length of its list of members; by default that of the deployment. */
  readonly size?: number;
  /** It has a folder, which moves with it as a volume does. */
  readonly folder?: boolean;
  /** Hours by which its clock is ahead. */
  readonly ahead?: number;
  /** Another built checkout. */
  readonly project?: string;
  /** A library for `LD_PRELOAD`. */
  readonly preload?: string;
  /** Its `quorum.handover_timeout`. By default a hand-over has all the time that it needs. */
  readonly handoverMs?: number;
  /** Its `totem.token`. By default that is a second, because many scenarios share the processors. */
  readonly token?: number;
}

export const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** Replicas with @coterie/member under load, which find each other by names that follow them from machine to machine. */
export class ReplicaSet {
  /** The latest process of each member. */
  private readonly current = new Map<number, Replica>();
  private readonly all: Replica[] = [];
  private readonly wipes: number[] = [];
  private megabytes = 0;

  /**
   * @param durable the tables are durable, and all replicas have a folder
   * @param ledger the replicas also write to the tables of a defined engine
   */
  constructor(
    private readonly site: Site,
    readonly size: number,
    private readonly durable = false,
    private readonly ledger = false,
  ) {}

  get ids(): number[] {
    return [...this.current.keys()];
  }

  replica(id: number): Replica {
    return this.current.get(id)!;
  }

  /** Starts a process of a member, and points the member's name to it. An earlier process may still run. */
  start(id: number, how: Start = {}): void {
    const { site, durable, ledger } = this;
    const { host = this.current.get(id)?.host ?? id, size = this.size, folder = durable, ahead = 0 } = how;
    const { machine, daemon } = site.node(host);
    const project = how.project ?? daemon.at(-1)!;
    const name = `member-${id}.${this.all.length}`;
    const options = {
      ...{ cluster: 'replicas', node: id, key: '6f1d0c7b52e94a38b7c1d5e2f0a98b34' },
      members: Object.fromEntries(range(1, size).map((each) => [each, `member-${each}`])),
      folder: folder ? join(site.folder, `volume-${id}`) : (false as const),
      settings: {
        totem: { token: how.token ?? 1000 },
        ...(project === ROOT ? { quorum: { handover_timeout: how.handoverMs ?? PATIENCE } } : {}),
      },
    };
    const places = new Map([...this.current].map(([each, { host: at }]) => [each, at])).set(id, host);
    const names = [...places].map(([each, at]) => `${site.hosts.address(at)} member-${each}\n`).join('');
    // Other programs read the file meanwhile, so it changes in one step.
    for (const node of site.nodes) node.machine.replace('/etc/hosts', `127.0.0.1 localhost\n${names}`);
    machine.write('/run/clock.cjs', `const { now } = Date; Date.now = () => now() + ${ahead * 3_600_000};`);
    const log = join(site.folder, `${name}.log`);
    const replica = new Replica({ name, project, options, durable, ledger }, host, machine, log, [
      `NODE_OPTIONS=${ahead ? '--require /run/clock.cjs' : ''}`,
      ...(how.preload === undefined ? [] : [`LD_PRELOAD=${how.preload}`]),
    ]);
    this.current.set(id, replica);
    this.all.push(replica);
  }

  /** Starts all members, and waits until they work. */
  async boot(how: (id: number) => Start = () => ({})): Promise<void> {
    for (const id of range(1, this.size)) this.start(id, how(id));
    await this.works();
  }

  async stop(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.replica(id).stop()));
  }

  /** Stops all members, which ends the tables in their memory. */
  async wipe(): Promise<void> {
    const running = new Set(this.ids);
    await Promise.all(
      this.ids.map(async (id) => {
        await this.stop([id]);
        running.delete(id);
        // The last copy would stay for the whole hand-over time. A second signal ends it.
        if (running.size === 1) await this.stop([...running]);
      }),
    );
    this.wipes.push(now());
  }

  /** Waits until `join` has resolved. */
  joined(ids: readonly number[]): Promise<void> {
    return this.each(ids, 'has joined', ({ joined }) => joined);
  }

  /** Waits until each of these members has joined, or waits for an earlier process with its id. */
  joinedOrWaiting(ids: readonly number[]): Promise<void> {
    const isWaiting = ({ logFile }: Replica): boolean =>
      readFileSync(logFile, 'utf8').includes('Another process is node');
    return this.each(ids, 'has joined, or waits', (replica) => replica.joined || isWaiting(replica));
  }

  /** Waits until the ring of each of these members has none but them. */
  cutOff(ids: readonly number[]): Promise<void> {
    return this.each(
      ids,
      'is cut off',
      ({ ring }) => ring.length > 0 && ring.every((id) => ids.includes(id)),
    );
  }

  /** Waits until each of these members has had a new write acknowledged, and a new grant. */
  works(ids: readonly number[] = this.ids): Promise<void> {
    const from = now();
    return this.each(ids, 'writes and locks', ({ calls, booked }) => {
      const done = [...calls.values()].filter(({ start, end }) => start > from && end !== undefined);
      const hasBooked = !this.ledger || booked.some(({ start }) => start > from);
      return hasBooked && ['write', 'grant'].every((wanted) => done.some(({ kind }) => kind === wanted));
    });
  }

  async fill(megabytes: number): Promise<void> {
    await this.ask(1, { kind: 'fill', megabytes });
    this.megabytes = megabytes;
  }

  async ask(id: number, order: Order): Promise<unknown> {
    const replica = this.replica(id);
    replica.order(order);
    await this.each([id], `answers to ${order.kind}`, ({ answers }) => answers.length > 0);
    return replica.answers.shift();
  }

  /** Waits until all members work, reads all entries on each, and checks the whole history. */
  async mustHaveHeld(): Promise<void> {
    await this.works();
    const booked = this.all.flatMap((replica) => replica.booked);
    const audits = (await Promise.all(this.ids.map((id) => this.ask(id, { kind: 'audit' })))) as Audit[];
    const calls = await this.calls();
    const keys = [...new Set(calls.flatMap((one) => (one.kind === 'write' ? [one.key] : [])))];
    const history = calls.concat(
      audits.flatMap(({ start, end, entries }, i) =>
        keys.map((key): Operation => ({
          kind: 'read',
          by: `audit-${this.ids[i]}`,
          key,
          start,
          end,
          version: 0,
          ...entries[key],
        })),
      ),
    );
    const found = violations(history, this.wipes);
    if (found.length > 0) writeFileSync(join(this.site.folder, 'history.json'), JSON.stringify(history));
    assert.ok(found.length === 0, `${found.length} violations:\n${found.slice(0, 3).join('\n')}`);
    for (const { megabytes } of audits)
      assert.equal(megabytes, this.megabytes, 'megabytes of the large table');
    for (const { ledger } of audits) {
      const numbers = new Map(ledger);
      assert.equal(numbers.size, ledger.length, 'a booking has run twice');
      assert.deepEqual(
        booked.filter(({ text, number }) => numbers.get(text) !== number),
        [],
        'acknowledged bookings are lost',
      );
    }
  }

  /** The calls so far. Each process has its own pipe, so a read may be reported before the write that it has seen. */
  private async calls(): Promise<Operation[]> {
    const known = this.all.map(({ calls }) => new Map(calls));
    await Promise.all(this.ids.map((id) => this.ask(id, { kind: 'flush' })));
    return known.flatMap((calls, i) => {
      const later = [...this.all[i]!.calls].flatMap(([id, call]) =>
        call.kind === 'write' && !calls.has(id) ? [{ ...call, version: undefined, end: undefined }] : [],
      );
      return [...calls.values(), ...later];
    });
  }

  private each(ids: readonly number[], what: string, holds: (replica: Replica) => boolean): Promise<void> {
    const check = (): string | undefined => {
      const crashes = this.all.flatMap(({ crash }) => crash ?? []);
      if (crashes.length > 0) throw new Error(crashes.join('\n'));
      const late = ids.filter((id) => !holds(this.replica(id)));
      return late.length === 0 ? undefined : `not ${late.join()}`;
    };
    return this.site.until(`each member ${what}`, check, 2 * PATIENCE);
  }
}
