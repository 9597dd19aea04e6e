import assert from 'node:assert/strict';
import fc from 'fast-check';
import { FIRST_SPARE } from '../dist/discovery/report.js';
import { Roster, PEER_TIMEOUT_MS } from '../dist/discovery/roster.js';

const SIZE = 3;
const TICK = 400;

/** Replicas by the last number of their address. A side of the network has quorum if it has a majority of the ids. */
class Deployment {
  readonly replicas = new Map<number, Roster>();
  /** The hosts that are cut off from the others. */
  apart: readonly number[] = [];
  /** The hosts whose nodes are slow to stop. */
  stopping: readonly number[] = [];
  /** The hosts behind the name, if it is late. */
  stale: readonly number[] | undefined;
  now = 0;
  private started = 0;

  constructor(public size = SIZE) {}

  start(...hosts: readonly number[]): void {
    for (const host of hosts)
      this.replicas.set(host, new Roster(`p${++this.started}`, `10.0.0.${host}`, this.size, this.now));
  }

  /** Asks these replicas to stop. Each leaves when its turn has come. */
  stop(...hosts: readonly number[]): void {
    for (const host of hosts)
      if (this.replicas.get(host)?.phase === 'stays') this.replicas.get(host)!.phase = 'waits';
  }

  ids(hosts: readonly number[] = [...this.replicas.keys()]): number[] {
    return hosts.flatMap((host) => this.replicas.get(host)?.id ?? []).sort((a, b) => a - b);
  }

  /** The id that a host lists for the address of another. */
  listedAs(host: number, other: number): number | undefined {
    const list = [...this.replicas.get(host)!.addresses(this.now)];
    return list.find(([, address]) => address === `10.0.0.${other}`)?.[0];
  }

  /** The ids of the replicas on a host's side that are in its list with their addresses. */
  ringOf(host: number): number[] {
    const list = this.replicas.get(host)!.addresses(this.now);
    return this.ids(
      this.sideOf(host).filter((other) => list.get(this.replicas.get(other)!.id ?? 0) === `10.0.0.${other}`),
    );
  }

  isQuorate(host: number): boolean {
    return (
      this.replicas.get(host)!.id !== undefined &&
      this.ringOf(host).filter((id) => id <= this.size).length > this.size / 2
    );
  }

  run(milliseconds: number, check?: () => void): void {
    for (const end = this.now + milliseconds; this.now < end; this.now += TICK) {
      for (const [host, roster] of this.replicas) {
        const hosts = this.stale ?? [...this.replicas.keys()];
        const addresses = hosts.map((each) => `10.0.0.${each}`);
        [roster.listed, roster.outdated] = hosts.includes(host) ? [addresses, []] : [undefined, addresses];
        roster.quorate = this.isQuorate(host) ? this.ringOf(host) : [];
        roster.step(this.now, this.now);
        if (roster.phase === 'leaves') roster.release(this.now, this.now);
        if (roster.phase === 'waits' && roster.turnObstacle(this.now) === undefined) roster.phase = 'leaves';
        const hasMovedUp = roster.report.claims.some(
          ({ id, address, released }) => address === `10.0.0.${host}` && id > roster.id! && !released,
        );
        if (hasMovedUp && !this.stopping.includes(host)) roster.vacate();
      }
      const reports = [...this.replicas].map(([host, { report }]) => [host, report] as const);
      for (const [host, report] of reports)
        for (const other of this.sideOf(host))
          this.replicas.get(other)!.hear(structuredClone(report), this.now);
      for (const [host, { phase }] of this.replicas) if (phase === 'gone') this.replicas.delete(host);
      check?.();
    }
  }

  private sideOf(host: number): number[] {
    return [...this.replicas.keys()].filter(
      (other) => this.apart.includes(other) === this.apart.includes(host),
    );
  }
}

describe('the agreement on node ids', function () {
  this.timeout(30_000);

  function running(...hosts: readonly number[]): Deployment {
    const deployment = new Deployment();
    deployment.start(...hosts);
    deployment.run(2 * PEER_TIMEOUT_MS);
    return deployment;
  }

  it('gives the votes to the first replicas, and none to the others', () => {
    assert.deepEqual(running(1, 2, 3, 4, 5).ids(), [1, 2, 3, FIRST_SPARE, FIRST_SPARE + 1]);
  });

  it('is settled only with all voters, and while the name has exactly the replicas that answer', () => {
    const isSettled = ({ replicas, now }: Deployment): boolean => replicas.get(1)!.isSettled(now);
    assert.equal(isSettled(running(1, 2)), false);
    const deployment = running(1, 2, 3);
    assert.equal(isSettled(deployment), true);
    for (const hosts of [undefined, [1, 2], [1, 2, 4], [1, 2, 3, 4]]) {
      deployment.replicas.get(1)!.listed = hosts?.map((host) => `10.0.0.${host}`);
      assert.equal(isSettled(deployment), false);
    }
  });

  it('lists a spare that moves up under its former id until that node has stopped, and keeps the new id for it', () => {
    const deployment = running(1, 2, 3, 4);
    deployment.replicas.delete(1);
    deployment.stopping = [4];
    deployment.run(PEER_TIMEOUT_MS);
    deployment.start(5);
    deployment.run(2 * PEER_TIMEOUT_MS);
    assert.deepEqual([deployment.ids([4]), deployment.ids([5])], [[1], [FIRST_SPARE + 1]]);
    assert.equal(deployment.listedAs(2, 4), FIRST_SPARE);
    deployment.stopping = [];
    deployment.run(TICK);
    assert.equal(deployment.listedAs(2, 4), 1);
  });

  it('gives no vote to spares behind a partition, even if they are the most', () => {
    const deployment = running(1, 2, 3, 4, 5);
    deployment.apart = [3, 4, 5];
    deployment.run(4 * PEER_TIMEOUT_MS);
    assert.deepEqual(deployment.ids([3, 4, 5]), [3, FIRST_SPARE, FIRST_SPARE + 1]);
  });

  it('lets no new replicas found a cluster behind a partition', () => {
    const deployment = running(1, 2, 3);
    deployment.apart = [4, 5, 6];
    deployment.start(4, 5, 6);
    deployment.run(4 * PEER_TIMEOUT_MS);
    assert.deepEqual(deployment.ids([4, 5, 6]), []);
  });

  it('replaces a majority that the name no longer has, and keeps the id of the survivor', () => {
    const deployment = running(1, 2, 3);
    for (const host of [1, 3]) deployment.replicas.delete(host);
    deployment.start(4, 5);
    deployment.run(2 * PEER_TIMEOUT_MS);
    assert.deepEqual([deployment.ids(), deployment.ids([2])], [[1, 2, 3], [2]]);
  });

  it('lets voters leave one at a time without DNS, whenever each is asked to', () => {
    const delays = fc.array(fc.nat(6), { minLength: 3, maxLength: 3 });
    const property = fc.property(delays, (ticks) => {
      const deployment = running(1, 2, 3, 4, 5, 6);
      deployment.stale = [1, 2, 3];
      for (let tick = 0; tick < 30; tick++) {
        deployment.stop(...[1, 2, 3].filter((host) => ticks[host - 1] === tick));
        deployment.run(TICK, () => assert.ok([4, 5, 6].some((host) => deployment.isQuorate(host))));
      }
      assert.deepEqual([deployment.replicas.size, deployment.ids([4, 5, 6])], [3, [1, 2, 3]]);
    });
    fc.assert(property, { seed: 28, numRuns: 20 });
  });

  it('transfers the id of a single voter without DNS, and to one spare alone', () => {
    const deployment = new Deployment(1);
    deployment.start(1, 2, 3);
    deployment.run(2 * PEER_TIMEOUT_MS);
    deployment.stale = [1];
    deployment.apart = [3];
    deployment.run(PEER_TIMEOUT_MS);
    deployment.stop(1);
    deployment.run(4 * PEER_TIMEOUT_MS);
    assert.deepEqual([deployment.ids([2]), deployment.isQuorate(3)], [[1], false]);
  });

  it('gives the ids of killed voters to nobody while the name still has them, and says so', () => {
    const deployment = running(1, 2, 3, 4, 5, 6);
    deployment.stale = [1, 2, 3, 4, 5, 6];
    for (const host of [1, 2, 3]) deployment.replicas.delete(host);
    deployment.run(4 * PEER_TIMEOUT_MS);
    assert.ok(deployment.ids().every((id) => id >= FIRST_SPARE));
    assert.deepEqual(deployment.replicas.get(4)!.wait(deployment.now), {
      cause: 'silent',
      addresses: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
    });
  });

  it('makes no voter wait without a spare, beside spares that stop too, or without quorum', () => {
    const withoutQuorum = running(1, 2, 3, 4, 5);
    withoutQuorum.apart = [1, 4, 5];
    withoutQuorum.run(2 * PEER_TIMEOUT_MS);
    for (const [deployment, hosts] of [
      [running(1, 2, 3), [1, 2, 3]],
      [running(1, 2, 3, 4), [1, 2, 3, 4]],
      [withoutQuorum, [1]],
    ] as const) {
      deployment.stop(...hosts);
      // One tick to hear of each other, and two to leave.
      deployment.run(3 * TICK);
      assert.deepEqual(deployment.ids(hosts), []);
    }
  });

  it('makes no voter wait for ids that a smaller size leaves vacant', () => {
    const deployment = new Deployment(5);
    deployment.start(1, 2, 3, 4, 5);
    deployment.run(2 * PEER_TIMEOUT_MS);
    deployment.size = SIZE;
    for (const id of [5, 4, 3, 2, 1]) {
      const [host] = [...deployment.replicas].find(([, roster]) => roster.id === id)!;
      deployment.stop(host);
      deployment.run(4 * TICK);
      assert.ok(!deployment.replicas.has(host), `node ${id} still waits`);
      deployment.start(host);
      deployment.run(PEER_TIMEOUT_MS);
    }
  });

  it('never has a majority on both sides, and settles after any starts, stops, crashes and partitions', () => {
    const host = fc.integer({ min: 1, max: 6 });
    const event = fc.tuple(
      fc.constantFrom('start', 'crash', 'cut', 'slow', 'stop'),
      host,
      fc.uniqueArray(host),
      fc.nat(8000),
    );
    const property = fc.property(fc.array(event, { maxLength: 12 }), (events) => {
      const deployment = running(1, 2, 3);
      for (const [kind, at, side, pause] of events) {
        if (kind === 'start') deployment.start(at);
        else if (kind === 'crash') deployment.replicas.delete(at);
        else if (kind === 'stop') deployment.stop(...side);
        else if (kind === 'slow') deployment.stopping = side;
        else deployment.apart = side;
        deployment.run(pause, () => {
          const quorate = [...deployment.replicas.keys()].filter((each) => deployment.isQuorate(each));
          assert.ok(new Set(quorate.map((each) => deployment.apart.includes(each))).size <= 1);
        });
      }
      deployment.apart = deployment.stopping = [];
      deployment.run(4 * PEER_TIMEOUT_MS);
      const { size } = deployment.replicas;
      const ids = deployment.ids();
      assert.equal(new Set(ids).size, size);
      assert.equal(ids.filter((id) => id <= SIZE).length, Math.min(SIZE, size));
      for (const each of deployment.replicas.keys()) assert.deepEqual(deployment.ringOf(each), ids);
    });
    fc.assert(property, { seed: 28, numRuns: Number(process.env['COTERIE_RUNS'] ?? 40) });
  });
});
