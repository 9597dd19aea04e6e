/* The guards of `coterie sql`, from the command line to a simulated node. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineEngine, table } from '@coterie/sdk/define';
import { temporaryFolder, type StreamServer } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { runCommand } from './commands.js';
import { runDuring, serve } from './simulated-node.js';

const shop = defineEngine({
  name: 'shop',
  tables: { orders: table<{ paid: boolean; note: string }>() },
  commands: { set: ({ orders }, note: string) => void orders.set('a', { paid: true, note }) },
});
/** A command that waits for its node asks it again and again. One that does not wait needs fewer requests. */
const REQUESTS_BEFORE_HEALING = 20;

describe('"coterie sql"', () => {
  const pretend = pretending();
  let c: SimulatedCluster;
  let server: StreamServer;
  let requests: number;

  before(async () => {
    c = cluster({ nodes: 3, plugins: [shop] });
    c.start();
    server = await serve(c, (service) => {
      if (service === shop.service && ++requests === REQUESTS_BEFORE_HEALING) c.heal();
    });
  });
  beforeEach(() => c.use(shop).set('earlier'));
  after(() => server[Symbol.asyncDispose]());

  /** Returns what the command prints. */
  async function sql(...words: string[]): Promise<string> {
    const said: string[] = [];
    requests = 0;
    await runDuring(c, () =>
      runCommand('cli/dist/commands/sql', ['shop', ...words, '--run-dir', server.runDir], said),
    );
    return said.join('\n');
  }

  it('runs a statement that compares like types, and none that compares unlike ones or writes', async () => {
    assert.match(await sql('SELECT note FROM orders WHERE paid = true'), /earlier/);
    await assert.rejects(sql("SELECT note FROM orders WHERE paid = 'true'"), {
      code: 'COTERIE_E_USAGE',
      message: /paid/,
    });
    await assert.rejects(sql('DELETE FROM orders'), { code: 'COTERIE_E_USAGE' });
  });

  it('writes a database only to a new file', async () => {
    const folder = temporaryFolder('coterie-sql-');
    try {
      writeFileSync(join(folder, 'old'), 'earlier');
      await assert.rejects(sql('--output', join(folder, 'old')), /exists/);
      assert.equal(readFileSync(join(folder, 'old'), 'utf8'), 'earlier');
      await sql('--output', join(folder, 'new'));
      assert.match(readFileSync(join(folder, 'new'), 'latin1'), /^SQLite format 3/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('waits for the latest writes on a node that is cut off, unless it has --stale', async () => {
    c.partition([1], [2, 3]);
    await c.use(shop, 2).set('later');
    await c.run(3000);
    pretend(process.stderr, { write: () => true });
    assert.match(await sql('SELECT note FROM orders', '--stale'), /earlier/);
    assert.match(await sql('SELECT note FROM orders'), /later/);
  });
});
