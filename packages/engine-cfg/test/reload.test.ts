import assert from 'node:assert/strict';
import {
  CsError,
  value,
  type Client,
  type Cluster,
  type ConfigurationFile,
  type Logger,
  type ReloadReport,
  type Timers,
} from '@coterie/sdk';
import { FakeOutbox } from '@coterie/test-support';
import { ClusterReload, type Done } from '../dist/cluster-reload.js';
import { FileComparison } from '../dist/file-comparison.js';
import { KeyRotation } from '../dist/key-rotation.js';
import { ReloadMessage, type ReloadResult } from '../dist/reload-wire.js';
import { ReloadEngine } from '../dist/reload.js';

const fine: ReloadReport = { changed: ['totem.token'], warnings: [], errors: [] };
const wrong: ReloadReport = { changed: [], warnings: [], errors: ['line 3 is wrong'] };
const nothing = () => undefined;
const log = { error: nothing, warn: nothing, info: nothing } as unknown as Logger;

/** Nodes 1 to 3. Each message reaches all of them at once. */
function cluster(...reports: readonly ReloadReport[]) {
  const applied: number[] = [];
  const timers: { expire: () => void; running: boolean }[] = [];
  const clock: Timers = {
    timer: (expire) => {
      const timer = { expire, running: false, start: () => void (timer.running = true), stop: nothing };
      timer.stop = () => void (timer.running = false);
      timers.push(timer);
      return timer;
    },
  };
  const world = { heard: true, timers, applied };
  const nodes = reports.map((report, i): ClusterReload => {
    const file: ConfigurationFile = {
      check: () => Promise.resolve(report),
      reload: () => Promise.resolve(applied.push(i + 1)).then(() => report),
      reopenLogs: nothing,
    };
    const reload = new ClusterReload(file, clock, log);
    reload.synchronised(reports.map((_, other) => other + 1));
    const send = (deliver: (to: ClusterReload, node: number) => void) =>
      nodes.forEach((to, other) => deliver(to, other + 1));
    reload.announce = () => send((to, node) => void to.apply(node === i + 1));
    reload.messages = {
      check: (round) => send((to) => void (world.heard && to.check(i + 1, round, `${i + 1} ${round}`))),
      verdict: (asker, round, said) => send((to, node) => node === asker && to.verdict(i + 1, round, said)),
    };
    return reload;
  });
  return { ...world, world, nodes };
}

function begin(reload: ClusterReload): Promise<Parameters<Done>> {
  return new Promise((resolve) => reload.begin((...outcome) => resolve(outcome)));
}

describe('a reload of the cluster', () => {
  it('is applied on all nodes if no file has an error', async () => {
    const { nodes, applied } = cluster(fine, fine, fine);
    const [error, said] = await begin(nodes[1]!);
    assert.equal(error, CsError.OK);
    assert.deepEqual(
      said,
      [1, 2, 3].map((node) => ({ node, ...fine })),
    );
    assert.deepEqual(applied.sort(), [1, 2, 3]);
  });

  it('is not applied on any node if one file has an error', async () => {
    const { nodes, applied } = cluster(fine, fine, wrong);
    const [error, said] = await begin(nodes[0]!);
    assert.equal(error, CsError.INVALID_PARAM);
    assert.deepEqual(
      said.map(({ node, errors }) => [node, errors.length]),
      [
        [1, 0],
        [2, 0],
        [3, 1],
      ],
    );
    assert.deepEqual(applied, []);
  });

  it('is refused if the key of one node differs, with an error that names the node', async () => {
    const sealed = (fingerprint: string, method = 'aes256/sha256'): ReloadReport => ({
      ...fine,
      protection: { method, fingerprint },
    });
    const errors = async (...reports: readonly ReloadReport[]): Promise<readonly (string | undefined)[]> => {
      const { nodes, applied } = cluster(...reports);
      const [error, said] = await begin(nodes[0]!);
      assert.equal(error, applied.length > 0 ? CsError.OK : CsError.INVALID_PARAM);
      for (const report of said) assert.ok(!('protection' in report), 'programs need not see it');
      return said.map((report) => report.errors[0]);
    };
    const [ours, theirs] = [sealed('0badcafe'), sealed('12345678')];
    const none = undefined;
    const code = ' [COTERIE_E_KEYS_DIFFER]';
    assert.deepEqual(await errors(ours, ours, ours), [none, none, none]);
    assert.deepEqual(await errors(ours, ours, theirs), [
      ...[none, none],
      `the key of node 3 differs from that of nodes 1, 2${code}`,
    ]);
    assert.deepEqual(await errors(theirs, ours, ours), [
      `the key of node 1 differs from that of nodes 2, 3${code}`,
      ...[none, none],
    ]);
    assert.deepEqual(await errors(ours, theirs), [
      none,
      `the key of node 2 differs from that of node 1${code}`,
    ]);
    assert.deepEqual(await errors(ours, ours, sealed('', 'none')), [
      ...[none, none],
      `node 3 would send its packets unencrypted, nodes 1, 2 protected with aes256/sha256${code}`,
    ]);
    // A node that reports no key is not compared.
    assert.deepEqual(await errors(fine, ours, ours), [none, none, none]);
  });

  it('asks all nodes about their keys with the same challenge, and with a new one each time', () => {
    const asked: unknown[] = [];
    const check = (...[, , challenge]: Parameters<ClusterReload['check']>) => void asked.push(challenge);
    const reload = { check } as unknown as ClusterReload;
    const view = { ring: { representative: 1, sequence: 44 }, members: [1, 2] };
    for (const nodeId of [1, 2]) {
      const engine = new ReloadEngine(
        { nodeId, view } as unknown as Cluster,
        reload,
        new FakeOutbox({} as Cluster),
        { timer: nothing } as unknown as Timers,
      );
      engine.onCheck({ round: 1 }, 2);
      engine.onCheck({ round: 2 }, 2);
      engine.onCheck({ round: 1 }, 1);
    }
    assert.deepEqual(asked.slice(0, 3), asked.slice(3));
    assert.equal(new Set(asked).size, 3);
  });

  it('is summarised for the ring that has checked the files, and not for an earlier or a later one', () => {
    let done!: Done;
    const reload = { begin: (given: Done) => (done = given), check: nothing };
    const view = (...members: number[]) => ({ ring: { representative: 1, sequence: 44 }, members });
    const ring = { nodeId: 1, view: view(1, 2) };
    const engine = new ReloadEngine(
      ring as unknown as Cluster,
      reload as unknown as ClusterReload,
      new FakeOutbox({} as Cluster),
      { timer: nothing } as unknown as Timers,
    );
    const answers: unknown[] = [];
    const respond = (...[, , , answer]: unknown[]) => answers.push(answer);
    engine.onReload(undefined, { respond } as unknown as Client);
    ring.view = view(1, 3);
    engine.onCheck({ round: 1 }, 1);
    ring.view = view(1, 2, 3);
    const files = new FileComparison();
    const settings = { nodelist: '1 2 3' };
    for (const node of [1, 3]) files.add(node, { ...fine, settings });
    done(CsError.OK, [], files);
    assert.deepEqual(answers, [{ result: { applied: true, nodes: [], unreached: [2] } }]);
  });

  it('says when shorter timeouts will shorten a failover, unless a node keeps the longer ones', () => {
    const warnings = (until: number | undefined, ...tokens: string[]): unknown => {
      let done!: Done;
      let said: unknown;
      const engine = new ReloadEngine(
        { nodeId: 2 } as unknown as Cluster,
        { begin: (given: Done) => (done = given) } as unknown as ClusterReload,
        new FakeOutbox({} as Cluster),
        { timer: nothing } as unknown as Timers,
        undefined,
        { get: () => (until === undefined ? undefined : value.u64(BigInt(until))) },
      );
      const respond = (...[, , , { result }]: [number, number, unknown, { result: ReloadResult }]) =>
        (said = result.nodes.map((each) => each.warnings.map((line) => line.split(',')[0])));
      engine.onReload(undefined, { respond } as unknown as Client);
      const files = new FileComparison();
      for (const [at, token] of tokens.entries())
        files.add(at + 1, { ...fine, settings: { nodelist: '1 2', 'totem.token': token } });
      done(
        CsError.OK,
        [1, 2].map((node) => ({ node, ...fine })),
        files,
      );
      return said;
    };
    assert.deepEqual(warnings(61_500, '3000', '3000'), [[], ['Until about 1970-01-01T00:01:01Z']]);
    assert.deepEqual(warnings(61_500, '60000', '3000'), [[], []]);
    assert.deepEqual(warnings(undefined, '3000', '3000'), [[], []]);
  });

  it('waits until the last change of keys has finished on all nodes', async () => {
    const { nodes, applied } = cluster(fine, fine);
    const keys = { underway: true, proceed: nothing };
    nodes[0]!.keys = keys;
    assert.deepEqual(await begin(nodes[0]!), [CsError.TRY_AGAIN, []]);
    const [error, said] = await begin(nodes[1]!);
    assert.equal(error, CsError.INVALID_PARAM);
    assert.match(said[0]!.errors.join(), /key rotation is still in progress/);
    assert.deepEqual(applied, []);
    keys.underway = false;
    assert.equal((await begin(nodes[1]!))[0], CsError.OK);
  });

  it('runs only once at a time on a node, and can be repeated', async () => {
    const { nodes } = cluster(fine, fine);
    const first = begin(nodes[0]!);
    assert.deepEqual((await begin(nodes[0]!))[0], CsError.TRY_AGAIN);
    assert.equal((await first)[0], CsError.OK);
    assert.equal((await begin(nodes[0]!))[0], CsError.OK);
  });

  it('is checked again by the nodes of the new ring, however long that takes to form', async () => {
    const { nodes, world, applied } = cluster(fine, fine);
    world.heard = false;
    const outcome = begin(nodes[0]!);
    nodes[0]!.ringChanged();
    for (const timer of world.timers) if (timer.running) timer.expire();
    // A late report of the first round counts for nothing.
    nodes[0]!.verdict(2, 1, wrong);
    nodes[0]!.ringChanged();
    assert.deepEqual(applied, []);
    world.heard = true;
    nodes[0]!.synchronised([1]);
    nodes[0]!.verdict(1, 1, wrong);
    assert.deepEqual((await outcome).slice(0, 2), [CsError.OK, [{ node: 1, ...fine }]]);
  });

  it('is not applied if a node that has joined meanwhile has an error', async () => {
    const { nodes, world, applied } = cluster(fine, wrong);
    nodes[0]!.synchronised([1]);
    world.heard = false;
    const outcome = begin(nodes[0]!);
    nodes[0]!.ringChanged();
    world.heard = true;
    nodes[0]!.synchronised([1, 2]);
    assert.deepEqual([(await outcome)[0], applied], [CsError.INVALID_PARAM, []]);
  });

  it('of a key rotation is cancelled if the ring changes before all nodes have reported', () => {
    const { nodes, world } = cluster(fine);
    const ring = { nodes: [1], view: { members: [1] } } as unknown as Cluster;
    const timers = { timer: () => ({ start: nothing, stop: nothing }) } as unknown as Timers;
    const rotation = new KeyRotation(ring, nodes[0]!, nothing, timers);
    let failures: readonly string[] = [];
    rotation.begin((lines) => (failures = lines));
    world.heard = false;
    for (const step of ['offer', 'stage', 'install'] as const)
      rotation.answered(1, { asker: 1, round: 1, step });
    nodes[0]!.ringChanged();
    rotation.ringChanged();
    assert.match(failures.join(), /the reload was interrupted.*still use the old key/);
  });

  it('is cancelled if a node does not report in time', async () => {
    const { nodes, world } = cluster(fine, fine);
    world.heard = false;
    const outcome = begin(nodes[0]!);
    for (const timer of world.timers) if (timer.running) timer.expire();
    assert.equal((await outcome)[0], CsError.TIMEOUT);
  });

  it('does not time out while the files are being applied', async () => {
    const { nodes, timers } = cluster(fine, fine);
    let announced = false;
    nodes[0]!.announce = () => (announced = true);
    const outcome = begin(nodes[0]!);
    await new Promise(setImmediate);
    assert.ok(announced);
    for (const timer of timers) if (timer.running) timer.expire();
    await nodes[0]!.apply(true);
    assert.equal((await outcome)[0], CsError.OK);
  });

  it('waits for room in the send queue', () => {
    let room = false;
    const sent: number[] = [];
    const ring = { multicast: (fn: number) => room && sent.push(fn) > 0 } as unknown as Cluster;
    const outbox = new FakeOutbox(ring);
    const [reload] = cluster(fine).nodes;
    new ReloadEngine(ring, reload!, outbox, { timer: nothing } as unknown as Timers);
    void begin(reload!);
    assert.equal(sent.length, 0);
    room = true;
    outbox.duringSync.flush();
    assert.deepEqual(sent, [ReloadMessage.check]);
  });
});
