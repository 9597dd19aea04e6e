import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describeEngine, use, type EngineDefinition } from '@coterie/sdk/define';
import { freeUdpPorts, until } from '@coterie/test-support';

const NODES = [1, 2, 3];
const PATIENCE = 60_000;
const DEFINE = import.meta.resolve('@coterie/sdk/define');

/** Plain JavaScript, which no compiler has seen. */
const ENGINE = `
import { defineEngine, table } from '${DEFINE}';
export const ledger = defineEngine({
  name: 'ledger',
  durable: true,
  tables: { counts: table(), entries: table() },
  commands: {
    add({ counts, entries }, caller, entry) {
      const count = (counts.get(caller) ?? 0) + 1;
      counts.set(caller, count);
      entries.set([caller, count], entry);
      return count;
    },
    echo: (_, value) => value,
  },
  queries: { of: ({ entries }, caller) => [...entries.values({ prefix: [caller] })] },
});`;

const MEMBER = `
import { join } from '${import.meta.resolve('@coterie/member')}';
import { ledger } from './engine.mjs';
process.stdin.resume().once('end', () => process.exit());
await join({ cluster: 'ledger', key: false, engines: [ledger], ...JSON.parse(process.argv[2]) });`;

const CALLER = `
import { use } from '${DEFINE}';
import { ledger } from './engine.mjs';
console.log(await use(ledger, { runDir: process.argv[2] }).echo('answered'));`;

describe('a durable engine of defineEngine in real processes', function () {
  this.timeout(180_000);
  let folder: string;
  let ports: readonly number[];
  let ledger: EngineDefinition;
  let children: ChildProcess[] = [];
  const at = (node: number) => ({ runDir: join(folder, `run${node}`), wait: PATIENCE });

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-define-'));
    ports = await freeUdpPorts(NODES.length);
    for (const [name, text] of Object.entries({ engine: ENGINE, member: MEMBER, caller: CALLER }))
      writeFileSync(join(folder, `${name}.mjs`), text);
    ({ ledger } = (await import(pathToFileURL(join(folder, 'engine.mjs')).href)) as {
      ledger: EngineDefinition;
    });
  });

  afterEach(async () => {
    await killAll();
    rmSync(folder, { recursive: true });
  });

  function start(nodes: readonly number[], folders: boolean): void {
    const members = Object.fromEntries(
      nodes.map((node) => [node, { ring0_addr: '127.0.0.1', ring0_port: ports[node - 1] }]),
    );
    children = nodes.map((node) => {
      const options = {
        node,
        members,
        runDir: at(node).runDir,
        folder: folders && join(folder, `state${node}`),
      };
      return spawn(process.execPath, [join(folder, 'member.mjs'), JSON.stringify(options)], {
        stdio: ['pipe', 'ignore', 'ignore'],
      });
    });
  }

  async function killAll(): Promise<void> {
    const running = children.splice(0).filter(({ exitCode }) => exitCode === null);
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
  }

  it('runs each call once and in order while all nodes are killed', async () => {
    start(NODES, true);
    const clients = NODES.map((node) => use(ledger, at(node), { timeout: 2 * PATIENCE }));
    const made = NODES.map(() => 0);
    let calling = true;
    const loops = clients.flatMap((client, caller) =>
      Array.from({ length: 16 }, async () => {
        while (calling) {
          const entry = ++made[caller]!;
          assert.equal(await client.call('add', caller, entry), entry);
        }
      }),
    );
    const progress = (): Promise<void> => {
      const before = [...made];
      return until(
        () => made.every((count, caller) => count > before[caller]! + 200),
        () => `calls beyond ${made.join()}`,
        PATIENCE,
      );
    };
    const kill = async (): Promise<void> => {
      for (let round = 0; round < 2; round++) {
        await progress();
        await killAll();
        start(NODES, true);
      }
      await progress();
      calling = false;
    };
    try {
      await Promise.all([kill(), ...loops]);
      for (const [caller, count] of made.entries())
        assert.deepEqual(
          await clients[0]!.call('of', caller),
          Array.from({ length: count }, (_, n) => n + 1),
        );
      const largest = 'x'.repeat(999_900);
      assert.ok((await clients[1]!.call('echo', largest)) === largest);
      const { commands, queries } = await describeEngine({ name: 'ledger' }, at(3));
      assert.deepEqual([commands, queries], [['add', 'echo', 'migrate'], ['of']]);
      // This program ends by itself, though it does not close its client.
      const { stdout } = await promisify(execFile)(process.execPath, [
        join(folder, 'caller.mjs'),
        at(1).runDir,
      ]);
      assert.equal(stdout, 'answered\n');
    } finally {
      calling = false;
      await Promise.all(clients.map((client) => client.close()));
    }
  });

  it('refuses commands on a node without a state folder', async () => {
    start([1], false);
    await using client = use(ledger, at(1), { timeout: PATIENCE });
    await assert.rejects(client.call('echo', 1), {
      message: /needs a state folder/,
      mayHaveTakenEffect: false,
    });
  });
});
