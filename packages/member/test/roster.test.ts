import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Datagrams } from '../dist/discovery/datagram.js';
import { FIRST_SPARE, Roster, PEER_TIMEOUT_MS } from '../dist/discovery/roster.js';

const SIZE = 3;
const TICK = 400;

/** Replicas by the last number of their address. A side of the network has quorum if it has a majority of the ids. */
class Deployment {
  readonly replicas = new Map<number, Roster>();
  /** The hosts that are cut off from the others. */
  apart: readonly number[] = [];
  /** The hosts whose nodes are slow to stop. */
  stopping: readonly number[] = [];
  now = 0;
  private started = 0;

  start(...hosts: readonly number[]): void {
    for (const host of hosts)
      this.replicas.set(host, new Roster(`p${++this.started}`, `10.0.0.${host}`, SIZE, this.now));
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
      this.ringOf(host).filter((id) => id <= SIZE).length > SIZE / 2
    );
  }

  run(milliseconds: number, check?: () => void): void {
    for (const end = this.now + milliseconds; this.now < end; this.now += TICK) {
      for (const [host, roster] of this.replicas) {
        roster.listed = [...this.replicas.keys()].map((each) => `10.0.0.${each}`);
        roster.quorate = this.isQuorate(host) ? this.ringOf(host) : [];
        roster.step(this.now, this.now);
        if (!this.stopping.includes(host)) roster.vacate();
      }
      const reports = [...this.replicas].map(([host, { report }]) => [host, report] as const);
      for (const [host, report] of reports)
        for (const other of this.sideOf(host))
          this.replicas.get(other)!.hear(structuredClone(report), this.now);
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

  it('never has a majority on both sides, and settles after any starts, crashes and partitions', () => {
    const host = fc.integer({ min: 1, max: 6 });
    const event = fc.tuple(
      fc.constantFrom('start', 'crash', 'cut', 'slow'),
      host,
      fc.uniqueArray(host),
      fc.nat(8000),
    );
    const property = fc.property(fc.array(event, { maxLength: 12 }), (events) => {
      const deployment = running(1, 2, 3);
      for (const [kind, at, side, pause] of events) {
        if (kind === 'start') deployment.start(at);
        else if (kind === 'crash') deployment.replicas.delete(at);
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

describe('a datagram of discovery', () => {
  const key = new Uint8Array(32).fill(7);
  const claim = { id: 1, term: 2, since: 3, replica: 'b', address: '10.0.0.2', released: false };
  const datagram = { to: 'a', sequence: 1, replica: 'b', address: '10.0.0.2', quorate: [1], claims: [claim] };
  const own = new Datagrams('shop', key);

  it('opens only with the same cluster name and key, and unchanged', () => {
    const bytes = own.encode(datagram);
    assert.deepEqual(own.decode(bytes), datagram);
    assert.equal(new Datagrams('other', key).decode(bytes), undefined);
    assert.equal(new Datagrams('shop', undefined).decode(bytes), undefined);
    for (let length = 0; length < bytes.length; length++)
      assert.equal(own.decode(bytes.subarray(0, length)), undefined);
  });

  it('is dropped if a claim has what no nodelist may have', () => {
    for (const wrong of [
      { id: 0 },
      { id: 70_000 },
      { term: -1 },
      { address: 'a\n}' },
      { replica: 'x'.repeat(99) },
    ])
      assert.equal(own.decode(own.encode({ ...datagram, claims: [{ ...claim, ...wrong }] })), undefined);
  });
});
