import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as Cpg from '@coterie/engine-cpg/client';
import { freeUdpPort, ROOT } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';

/** About 26 MB, in sizes below and above those of the buffers on the way. The last size is sent in fragments. */
const SIZES = [1, 3000, 16_200, 40_000, 40_000, 200_000, 1_000_000, 1_300_000];
const ROUNDS = 10;

/** Runs a daemon of the checkout `root` as the only node of its cluster. */
async function withDaemon(root: string, test: (runDir: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-clients-'));
  const [configuration, runDir] = [join(folder, 'corosync.conf'), join(folder, 'run')];
  const totem = `version: 2\ncluster_name: clients\ntransport: udpu\ninterface {\nmcastport: ${await freeUdpPort()}\n}`;
  writeFileSync(
    configuration,
    `totem {\n${totem}\n}\nnodelist {\nnode {\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n}\n`,
  );
  const options = ['-f', '-c', configuration, '--run-dir', runDir, '--state-dir', folder, '--node', '1'];
  const daemon = spawn(process.execPath, ['packages/core/bin/coteried.js', ...options], {
    cwd: root,
    stdio: 'ignore',
  });
  const ended = once(daemon, 'exit');
  try {
    await test(runDir);
  } finally {
    daemon.kill();
    await ended;
    rmSync(folder, { recursive: true });
  }
}

/** The release's client and today's send at once, and keep all that they get until the end. */
async function exchange(released: string, runDir: string): Promise<void> {
  const client = pathToFileURL(join(released, 'packages/engine-cpg/dist/client/index.js'));
  const modules = [Cpg, (await import(client.href)) as typeof Cpg];
  const sent = modules.map(() =>
    Array.from({ length: ROUNDS }, () => SIZES.map((size) => randomBytes(size))).flat(),
  );
  const clients: Cpg.CpgClient[] = [];
  try {
    const groups: Cpg.Group[] = [];
    for (const [pid, { CpgClient }] of modules.entries()) {
      clients.push(await CpgClient.connect({ runDir, wait: 60_000 }));
      groups.push(await clients[pid]!.join('mixed', { pid }));
    }
    const sending = groups.map(async (group, pid) => {
      for (const data of sent[pid]!) await group.send(data);
    });
    const receiving = groups.map(async (group) => {
      const kept = modules.map((): Uint8Array[] => []);
      for await (const event of group) {
        if (event.type === 'deliver') kept[event.from.pid]!.push(event.data);
        if (kept.flat().length === sent.flat().length) break;
      }
      return kept.flat();
    });
    const [received] = await Promise.all([Promise.all(receiving), ...sending]);
    for (const kept of received)
      assert.equal(sent.flat().filter((data, i) => !data.equals(kept[i]!)).length, 0);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

describe("A released client and today's in one group get all messages intact", function () {
  // The first test that needs a release builds it.
  this.timeout(900_000);

  let released: string;
  before(async () => (released = await releasedProject()));

  it("from today's daemon", () => withDaemon(ROOT, (runDir) => exchange(released, runDir)));

  it('from the released daemon', () => withDaemon(released, (runDir) => exchange(released, runDir)));
});
