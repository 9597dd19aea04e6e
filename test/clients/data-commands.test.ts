/* The flags of the commands that read and repair rows, from the command line to a simulated node. */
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
  tables: { users: table<{ team: string }, number | string>() },
  commands: { set: ({ users }, key: number, team: string) => void users.set(key, { team }) },
  queries: { teams: ({ users }) => [...users.entries()].map(([key, { team }]) => `${key} ${team}`) },
});
/** A command that waits for its node asks it again and again. One that does not wait needs fewer requests. */
const REQUESTS_BEFORE_HEALING = 20;
const UNCHANGED = ['1 desk', '2 desk', '3 lab'];

describe('The command', () => {
  const pretend = pretending();
  let c: SimulatedCluster;
  let server: StreamServer;
  let folder: string;
  let said: string[];

  beforeEach(async () => {
    c = cluster({ nodes: 3, plugins: [shop] });
    c.start();
    await c.settled();
    await Promise.all(['desk', 'desk', 'lab'].map((team, at) => c.use(shop).set(at + 1, team)));
    let requests = 0;
    const count = (service: number): void => {
      if (service === shop.service && ++requests === REQUESTS_BEFORE_HEALING) c.heal();
    };
    // A repair asks for the archive, which this node lacks.
    server = await serve(c, count, true);
    folder = temporaryFolder('coterie-commands-');
    said = [];
  });
  afterEach(async () => {
    await server[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  /** Runs a command on the table through node 1, without a terminal. */
  async function coterie(name: string, ...words: string[]): Promise<void> {
    pretend(process.stdin, { isTTY: false });
    const all = ['shop', 'users', ...words, '--run-dir', server.runDir];
    await runDuring(c, () => runCommand(`cli/dist/commands/${name}`, all, said));
  }
  const teams = (): Promise<string[]> => c.use(shop).teams();

  for (const [name, words, repaired] of [
    ['delete-row', [], ['3 lab']],
    ['set-row', ['--merge', '{"team":"help"}'], ['1 help', '2 help', '3 lab']],
  ] as const)
    it(`${name} --where changes the rows only with --yes, and never with --dry-run`, async () => {
      const repair = (...flags: string[]) => coterie(name, ...words, '--where', 'team=desk', ...flags);
      await assert.rejects(repair(), /no terminal to ask on/);
      await repair('--dry-run', '--yes');
      assert.match(said.at(-1)!, /^Would \w+ 2 rows/);
      assert.deepEqual(await teams(), UNCHANGED);
      await repair('--yes');
      assert.deepEqual(await teams(), repaired);
    });

  it('delete-row takes either a key or --where, and set-row takes --where only with --merge', async () => {
    const where = ['--where', 'team=desk', '--yes'];
    await assert.rejects(coterie('delete-row', '3', ...where), /either a key or --where/);
    await assert.rejects(coterie('set-row', '{"team":"help"}', ...where), /--where needs --merge/);
    assert.deepEqual(await teams(), UNCHANGED);
    await coterie('delete-row', '3');
    assert.deepEqual(await teams(), ['1 desk', '2 desk']);
  });

  it('set-row adds a row only with --create, and a key of another type only with --any-key', async () => {
    const row = '{"team":"new"}';
    await assert.rejects(coterie('set-row', '4', row), /--create adds it/);
    await assert.rejects(coterie('set-row', 'ada', row, '--create'), /add --any-key/);
    assert.deepEqual(await teams(), UNCHANGED);
    await coterie('set-row', '4', row, '--create');
    pretend(process.stderr, { write: () => true });
    await coterie('set-row', 'ada', row, '--create', '--any-key');
    assert.deepEqual(await teams(), [...UNCHANGED, '4 new', 'ada new']);
  });

  it('export overwrites no file', async () => {
    const file = join(folder, 'rows');
    writeFileSync(file, 'earlier');
    await assert.rejects(coterie('export', file), /exists/);
    assert.equal(readFileSync(file, 'utf8'), 'earlier');
  });

  describe('on a node that is cut off', () => {
    const exported = (): string => readFileSync(join(folder, 'rows'), 'utf8');
    beforeEach(async () => {
      c.partition([1], [2, 3]);
      await c.use(shop, 2).set(3, 'later');
      await c.run(3000);
    });

    it("export --stale writes that node's copy, and warns of it", async () => {
      await coterie('export', join(folder, 'rows'), '--stale');
      assert.match(exported(), /"lab"/);
      assert.match(said.join(), /may lack the latest writes/);
    });

    it('export waits for the latest writes', async () => {
      await coterie('export', join(folder, 'rows'));
      assert.match(exported(), /"later"/);
      assert.doesNotMatch(said.join(), /may lack/);
    });

    it('delete-row --dry-run counts the latest rows', async () => {
      await coterie('delete-row', '--where', 'team=later', '--dry-run');
      assert.match(said.at(-1)!, /^Would delete 1 row/);
    });
  });
});
