import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT, untilNone } from '@coterie/test-support';
import { freePorts } from '@coterie/test-support/cluster/loopback';
import { RunningProgram } from '@coterie/test-support/members/running-program';

const PATIENCE = 30_000;

describe('the example shop', function () {
  this.timeout(120_000);
  const replicas: RunningProgram[] = [];
  let ports: readonly number[];
  let folder: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-shop-'));
    ports = await freePorts(3);
    const members = ports.map((port) => `127.0.0.1:${port}`).join(' ');
    for (const port of ports) {
      const settings = {
        SHOP_MEMBERS: members,
        SHOP_DATA: folder,
        SHOP_KEY: 'x'.repeat(32),
        PORT: `${port}`,
      };
      replicas.push(
        new RunningProgram(join(ROOT, 'test/support/dist/members/checkpoints-shop.js'), [], settings),
      );
    }
  });

  after(async () => {
    for (const each of replicas) each.kill();
    for (const each of replicas) await each.ended();
    rmSync(folder, { recursive: true });
  });

  it('answers at each replica', async () => {
    for (const port of ports)
      await untilNone(
        async () => {
          const answer = await fetch(`http://127.0.0.1:${port}/readyz`).catch(String);
          if (typeof answer === 'string') return answer;
          return answer.ok ? undefined : answer.text();
        },
        `an answer at port ${port}`,
        PATIENCE,
      );
  });

  it('bills what any replica has sold, also when the one that billed is gone', async () => {
    const first = await biller([0, 1, 2]);
    const [one, other] = [0, 1, 2].filter((replica) => replica !== first) as [number, number];
    await order(one, 'tea');
    await billed(other, 'tea', first);

    replicas[first]!.kill();
    const next = await biller([one, other]);
    await order(one, 'milk');
    await billed(other, 'milk', next);
    await billed(other, 'tea', first);
  });

  /** Returns the one of these replicas that bills. */
  async function biller(among: readonly number[]): Promise<number> {
    const bills = (): number | undefined =>
      among.find((replica) => replicas[replica]!.lines(/ bills$/).length > 0);
    await untilNone(
      () => (bills() === undefined ? 'nobody does' : undefined),
      'somebody who bills',
      PATIENCE,
    );
    return bills()!;
  }

  async function order(replica: number, item: string): Promise<void> {
    const answer = await fetch(`http://127.0.0.1:${ports[replica]}?item=${item}`, { method: 'POST' });
    assert.equal(answer.status, 201, await answer.text());
  }

  async function billed(replica: number, item: string, by: number): Promise<void> {
    const node = Number(replicas[by]!.lines(/ bills$/)[0]!.split(' ')[1]);
    await untilNone(
      async () => {
        const answer = await fetch(`http://127.0.0.1:${ports[replica]}`);
        const orders = (await answer.json()) as { item: string; billedBy?: number }[];
        const found = orders.find((each) => each.item === item && each.billedBy === node);
        return found === undefined ? JSON.stringify(orders) : undefined;
      },
      `the bill for ${item}`,
      PATIENCE,
    );
  }
});
