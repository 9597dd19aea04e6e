import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join as path } from 'node:path';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { threadId } from 'node:worker_threads';
import { join, type Member } from '@coterie/member';
import { use, type EngineClient } from '@coterie/sdk/define';
import { freeUdpPorts, temporaryFolder, until } from '@coterie/test-support';
import { NODES, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { ACCOUNTS, ledger } from './reads/ledger.js';

type Ledger = EngineClient<typeof ledger>;

const BLOCKED_MS = 60_000;
const anyAccount = (): number => Math.floor(Math.random() * ACCOUNTS);
const transfer = (client: Ledger): Promise<number> => client.transfer(anyAccount(), anyAccount());

describe('the queries of members with real threads', function () {
  this.timeout(5 * PATIENCE_MS);
  const members = new Map<number, Member>();
  const sockets: Ledger[] = [];
  const log: string[] = [];
  let folder: string;
  let ports: readonly number[];

  async function start(node: number): Promise<void> {
    const places = NODES.map((id) => [id, { ring0_addr: '127.0.0.1', ring0_port: ports[id - 1]! }] as const);
    const member = await join({
      ...{ cluster: 'reads', key: false, node, members: Object.fromEntries(places), engines: [ledger] },
      ...{ folder: path(folder, `state${node}`), runDir: path(folder, `run${node}`) },
      log: (_, message) => void log.push(message),
    });
    members.set(node, member);
  }

  const own = (node: number): Ledger =>
    members
      .get(node)!
      .use(ledger)
      .withOptions({ timeout: 3 * PATIENCE_MS });
  const inline = (node: number): Ledger => own(node).withOptions({ inline: true });

  /** A client as in another process, whose queries go through the ring's thread. */
  function socket(node: number): Ledger {
    sockets.push(
      use(ledger, { runDir: path(folder, `run${node}`), wait: PATIENCE_MS }, { timeout: 3 * PATIENCE_MS }),
    );
    return sockets.at(-1)!;
  }

  /** Repeats each step until `work` has ended. */
  async function during<T>(work: Promise<T>, ...steps: (() => Promise<unknown>)[]): Promise<T> {
    const state = { hasEnded: false };
    const loops = steps.map(async (step) => {
      for (; !state.hasEnded; await setImmediate()) await step();
    });
    return (await Promise.all([work.finally(() => (state.hasEnded = true)), ...loops]))[0];
  }

  before(async () => {
    folder = temporaryFolder('coterie-reads-');
    ports = await freeUdpPorts(NODES.length);
    await Promise.all(NODES.map(start));
    await Promise.all(Array.from({ length: ACCOUNTS }, () => transfer(own(1))));
    // A program gets its own query thread once it is busy.
    const ofNode = await socket(1).thread();
    await until(async () => (await own(1).thread()) !== ofNode, "the program's thread", PATIENCE_MS);
  });

  afterEach(() => Promise.all(sockets.splice(0).map((client) => client.close())));

  after(async () => {
    await Promise.all(Array.from(members.values(), (member) => member.close()));
    rmSync(folder, { recursive: true });
  });

  it("run outside the ring's thread, and in the program's only if it asks for that", async () => {
    const ring = await own(1).commandThread();
    for (const client of [own(1), socket(1), own(1).withOptions({ linearizable: true })])
      assert.ok(![ring, threadId].includes(await client.thread()));
    await until(async () => (await inline(1).thread()) === threadId, 'an inline query', PATIENCE_MS);
    const [before, local, after] = [await socket(1).time(), await inline(1).time(), await socket(1).time()];
    // The program's estimate of the time is slow by 1% of a lease.
    assert.ok(before - 50 <= local && local <= after, `${before} ${local} ${after}`);
  });

  it("reach the node's log from their threads, and its other objects in the ring's thread", async () => {
    const ring = await own(1).commandThread();
    for (const [at, client] of [own(1), inline(1), socket(1)].entries()) {
      assert.notEqual(await client.logs(`line ${at} of a query`), ring);
      assert.deepEqual(await client.node(), [1, ring]);
      await until(() => log.some((line) => line.includes(`line ${at} of a query`)), 'the line', PATIENCE_MS);
    }
    await assert.rejects(inline(1).hasBug(), { code: 'COTERIE_E_CALL_FAILED', message: /balance/ });
    await until(
      () => log.some((line) => /query hasBug threw: TypeError[^]*ledger\.[jt]s/.test(line)),
      'the stack',
      PATIENCE_MS,
    );
  });

  for (const [way, clientOf] of Object.entries({ program: own, socket })) {
    it(`fail alone if they loop, hang or exit, while writes continue: ${way}`, async () => {
      const [client, writer] = [clientOf(1), socket(1)];
      const limit = { code: 'COTERIE_E_CALL_TIME_LIMIT', message: /after 1000 ms \(handlerTimeout\)/ };
      let writes = 0;
      const neighbours = Promise.all([
        client.transfers(),
        assert.rejects(client.endless(), limit),
        client.transfers(),
      ]);
      await during(neighbours, async () => (await transfer(writer), writes++));
      assert.ok(writes > 3, `${writes} writes`);
      await assert.rejects(client.hangs(), limit);
      await assert.rejects(client.exits(), /process\.exit/);
      await client.leavesLoop();
      assert.equal((await client.audit()).sum, 0);
    });

    it(`delay no other query if they have a queryTimeout: ${way}`, async () => {
      const client = clientOf(1);
      const report = assert.rejects(client.endlessReport(), /after 1500 ms \(queryTimeout\)/);
      const others = Promise.all(Array.from({ length: 100 }, () => client.transfers()));
      assert.equal(await Promise.race([report, others.then(() => 'others')]), 'others');
      await report;
    });
  }

  it('see consistent versions that never go back, and their own commands, beside writes and joins', async () => {
    const auditor = (client: Ledger): (() => Promise<void>) => {
      let seen = 0;
      return async () => {
        const { sum, missing, transfers } = await client.audit();
        assert.deepEqual([sum, missing], [0, 0]);
        assert.ok(transfers >= seen, `${transfers} after ${seen}`);
        seen = transfers;
      };
    };
    const writer = (client: Ledger) => async () => {
      const [written, unawaited] = await Promise.all([transfer(client), client.transfers()]);
      assert.ok(unawaited >= written && (await client.transfers()) >= written);
    };
    const watch = socket(2).audit.watch();
    const rejoin = async (): Promise<void> => {
      for (const wipes of [true, false]) {
        await members.get(3)!.close();
        if (wipes) rmSync(path(folder, 'state3'), { recursive: true });
        const written = await transfer(own(1));
        await start(3);
        for (const client of [own(3), inline(3)]) assert.ok((await client.audit()).transfers >= written);
      }
    };
    const auditors = [inline(1), own(1), socket(2), socket(3)].map(auditor);
    await during(rejoin(), ...auditors, writer(inline(2)), writer(socket(1)), writer(socket(3)));
    const last = await transfer(own(1));
    for await (const { sum, transfers } of watch) if ((assert.equal(sum, 0), transfers === last)) break;
  });

  it('see each write that another member has answered', async () => {
    const readers = [own(2), inline(2), inline(3), socket(3)];
    for (let round = 0; round < 400; round++) {
      const written = await transfer(own(1));
      for (const seen of await Promise.all(readers.map((reader) => reader.transfers())))
        assert.equal(seen, written);
    }
  });

  it('keep their version while they are blocked for a minute, and hold up no writer', async () => {
    const writers = [socket(1), socket(2), socket(3)];
    const blocked = Promise.all([own(1).blocked(BLOCKED_MS), socket(2).blocked(BLOCKED_MS)]);
    let writes = 0;
    const bursts = writers.map((writer) => async () => {
      await Promise.all(Array.from({ length: 30 }, () => transfer(writer)));
      // By then each page has been replaced several times. The slower rate suffices for a query that starts only now.
      if ((writes += 30) > 2 * ACCOUNTS) await sleep(500);
    });
    for (const [before, after] of await during(blocked, ...bursts)) {
      assert.deepEqual([after, after.sum, after.missing], [before, 0, 0]);
      const later = (await own(1).transfers()) - after.transfers;
      assert.ok(later > ACCOUNTS, `${later} of ${writes} writes came later\n${log.slice(-20).join('\n')}`);
    }
  });

  it('wait without quorum, also in the thread of the program', async () => {
    await inline(1).transfers();
    await Promise.all([2, 3].map((node) => members.get(node)!.close()));
    await until(
      async () => /no quorum/.test((await members.get(1)!.health()).reason ?? ''),
      'the loss of quorum',
      PATIENCE_MS,
    );
    for (const client of [inline(1), own(1)])
      await assert.rejects(client.withOptions({ timeout: 300 }).transfers(), /no answer.*no quorum/);
    const waiting = inline(1).audit();
    await Promise.all([2, 3].map(start));
    assert.equal((await waiting).sum, 0);
  });
});
