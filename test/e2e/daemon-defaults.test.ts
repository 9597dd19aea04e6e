import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { Deployment, NAME } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const sourceWith = (choice: string): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  ${choice}
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
  queries: { keys: ({ rows }) => [...rows.keys()] },
});`;
const SOURCE = sourceWith('');

describe('A daemon with default settings', function () {
  this.timeout(600_000);

  async function call(deployment: Deployment, node: number, name: string, ...args: unknown[]) {
    await using client = deployment.client(node);
    return await client.call(name, ...args);
  }

  it('keeps the rows of an engine across an orderly restart', () =>
    Deployment.of('daemon', SOURCE, { size: 1 }, async (deployment) => {
      await call(deployment, 1, 'put', 'a');
      await deployment.stop(1);
      deployment.start(1);
      assert.deepEqual(await call(deployment, 1, 'keys'), ['a']);
    }));

  it('does not start without a store, unless its engine is in memory by one of the two choices', () =>
    Deployment.of('daemon', SOURCE, { size: 1 }, async (deployment) => {
      await deployment.stop(1);
      const project = join(deployment.engineFolder(1), '../..');
      const json = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as {
        dependencies: Record<string, string>;
      };
      // The package of the commands depends on the store.
      const kept = ['core', 'engine-confdb', 'engine-quorum', 'http', 'transport-knet'];
      const names = [NAME, ...kept.map((name) => `@coterie/${name}`)];
      const dependencies = Object.fromEntries(names.map((name) => [name, json.dependencies[name]]));
      writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, dependencies }));
      const file = join(project, 'corosync.conf');
      const run = (flag: string): { status: number | null; said: string } => {
        const { status, stdout, stderr } = spawnSync(
          process.execPath,
          [
            ...[join(ROOT, 'packages/core/bin/coteried.js'), flag, '-c', file, '--project', project],
            ...['--run-dir', deployment.runDir(1), '--state-dir', join(deployment.folder, 'empty')],
          ],
          { encoding: 'utf8', timeout: 60_000 },
        );
        return { status, said: (stdout + stderr).replaceAll(/\s+/g, ' ') };
      };
      for (const flag of ['-t', '-f']) {
        const { status, said } = run(flag);
        assert.ok(status !== null && status !== 0, said);
        assert.match(said, /app is durable.*plugins add @coterie\/store-leveldb.*"durable: false"/);
      }

      const conf = readFileSync(file, 'utf8');
      writeFileSync(file, conf.replace('system {\n', `system {\nmemory_engines: ${NAME}\n`));
      assert.equal(run('-t').status, 0);
      writeFileSync(file, conf);
      writeFileSync(join(deployment.engineFolder(1), 'plugin.js'), sourceWith('durable: false,'));
      assert.equal(run('-t').status, 0);
    }));

  it('loses no row in a roll from the previous release, and in a rollback to it', async () => {
    const released = await releasedProject();
    await Deployment.of('daemon', SOURCE, { checkout: released }, async (deployment) => {
      const { nodes } = deployment;
      const written: string[] = [];
      const writeEverywhere = async (): Promise<void> => {
        for (const node of nodes) {
          written.push(`key${100 + written.length}`);
          await call(deployment, node, 'put', written.at(-1));
        }
        for (const node of nodes) assert.deepEqual(await call(deployment, node, 'keys'), written);
      };
      const roll = async (checkout: string): Promise<void> => {
        for (const node of nodes) {
          await deployment.stop(node);
          deployment.start(node, { checkout });
          await deployment.ready(node);
          await writeEverywhere();
        }
      };
      await writeEverywhere();
      await roll(ROOT);

      await deployment.kill(...nodes);
      for (const node of nodes) deployment.start(node, { checkout: ROOT });
      for (const node of nodes) await deployment.ready(node);
      await writeEverywhere();

      await roll(released);
    });
  });
});
