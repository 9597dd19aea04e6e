import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { orders: table(), ticks: table() },
  commands: {
    fill({ orders }, count) {
      for (let id = 0; id < count; id++) orders.set(id, { status: id % 10 === 0 ? 'cancelled' : 'open', total: 10 });
    },
    reprice: ({ orders }, id) => void (orders.get(id).total = 0),
    pay: ({ orders }, id) => void (orders.get(id).status = 'paid'),
    tick: ({ ticks, now }) => void ticks.set('last', now),
  },
  queries: {
    order: ({ orders }, id) => orders.get(id),
    sum: ({ orders }) => [...orders.values()].reduce((sum, { total }) => sum + total, 0),
    last: ({ ticks }) => ticks.get('last'),
  },
});`;

/** Runs a line of bash on a node, and returns its exit code and what it prints. */
function shell(deployment: Deployment, line: string, node = 1): Promise<string> {
  const script = `coterie() { "$NODE" "$CLI" "$@"; }; set -o pipefail; ${line}`;
  const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
  const env = { ...process.env, NODE: process.execPath, CLI, COTERIE_RUN_DIR: deployment.runDir(node) };
  return new Promise((resolve) =>
    execFile('bash', ['-c', script], { cwd: deployment.folder, env }, (error, out, err) =>
      resolve(`${error?.code ?? 0}: ${err}${out}`),
    ),
  );
}

/** Returns a time between the earlier and the later calls. The engine's time may differ a little from the clock. */
async function mark(): Promise<string> {
  await sleep(500);
  const time = new Date().toISOString();
  await sleep(500);
  return time;
}

describe('The archive of real nodes', function () {
  this.timeout(15 * PATIENCE_MS);

  it('takes daemons through the three stories of the manual', async () => {
    const archive = temporaryFolder('coterie-archive-');
    const sections = `quorum {\nprovider: corosync_votequorum\n}\nstore {\narchive: ${archive}\n}`;
    const lines = listingsOf('docs/operating/backup.md').flatMap(({ code }) => code.trim().split('\n'));
    await Deployment.of('daemon', SOURCE, { sections }, async (deployment) => {
      let client = deployment.client(2);
      const words = { stock: NAME, '/mnt/archive': archive, '14:05': '', 'rmt3k1x9c.5be07a': '' };
      /** Runs the page's next command. There is no terminal on which to agree. */
      const next = async (pattern: RegExp): Promise<string> => {
        const line = Object.entries(words).reduce(
          (text, [word, own]) => text.replace(word, own),
          lines.shift()!,
        );
        const output = await shell(deployment, line.startsWith('coterie undo') ? `${line} --yes` : line);
        assert.match(output, pattern, `${line}\n${output}`);
        return output;
      };
      await client.call('fill', 500);

      const deleted = await next(/^0: [^]*Deleted 450 rows\.\nTo undo this: coterie undo app \S+\n$/);
      words['rmt3k1x9c.5be07a'] = deleted.trim().split(' ').at(-1)!;
      await client.call('pay', 0);
      await next(/^0: [^]*Put back 450 rows/);
      assert.deepEqual(await client.call('order', 0), { status: 'paid', total: 10 });
      assert.equal(await client.call('sum'), 5000);

      words['14:05'] = await mark();
      // A deployment restarts the node on which the operator works, so it has to copy these calls.
      await deployment.stop(1);
      await Promise.all([1, 2, 3].map((id) => client.call('reprice', id)));
      deployment.start(1, { sections });
      await deployment.ready(1);
      await client.call('pay', 2);
      await next(
        /^0: These are the changes from .*\n(.* reprice .*: 1 row\n {2}orders \d: .*"total":10.*"total":0.*\n){3}$/,
      );
      await next(/^0: These are the rows as they were stored at [^]*5000/);
      await next(/^1: [^]*orders 2 was changed since by .* pay [^]*Would put back 2 rows/);
      await next(/^1: [^]*Put back 2 rows/);
      await next(/^0: [^]*Put back 1 row/);
      assert.deepEqual(await client.call('order', 2), { status: 'paid', total: 10 });
      assert.equal(await client.call('sum'), 5000);

      for (const end = performance.now() + 7000; performance.now() < end; await sleep(50))
        await client.call('tick');
      const acknowledged = (await client.call('last')) as number;
      await deployment.kill(1, 2, 3);
      for (const node of deployment.nodes) rmSync(deployment.stateDir(node), { recursive: true });
      await next(/^0: The last write to app was at [^]*Wrote a backup/);
      for (const node of deployment.nodes) {
        assert.match(
          await shell(deployment, `coterie restore rescue.backup ${deployment.stateDir(node)}`),
          /^0: /,
        );
        deployment.start(node, { sections });
      }
      for (const node of deployment.nodes) await deployment.ready(node);
      client = deployment.client(2);
      assert.equal(await client.call('sum'), 5000);
      assert.ok(acknowledged - ((await client.call('last')) as number) <= 5000);

      writeFileSync(join(deployment.folder, 'new.jsonl'), '{"key":500,"row":{"total":1}}\n');
      const imported = await shell(deployment, `coterie import ${NAME} orders new.jsonl`);
      const [, undo] = /\nTo undo this: (.*)\n$/.exec(imported) ?? assert.fail(imported);
      assert.match(await shell(deployment, `${undo} --yes`), /^0: [^]*Put back 1 row/);
      const exported = await shell(
        deployment,
        `coterie export ${NAME} orders --at ${words['14:05']} | wc -l`,
      );
      assert.match(exported, /^0: [^]*\n500\n$/);
    }).finally(() => rmSync(archive, { recursive: true, force: true }));
  });

  it('undoes calls that ran on the previous release, also after a force', async () => {
    const checkout = await releasedProject();
    await Deployment.of('daemon', SOURCE, { checkout }, async (deployment) => {
      const says = async (line: string, pattern: RegExp, node = 1): Promise<void> =>
        assert.match(await shell(deployment, line, node), pattern);
      const old = deployment.client(3);
      await old.call('fill', 5);
      await deployment.stop(1);
      deployment.start(1, { checkout: ROOT });
      await deployment.ready(1);
      await says(`coterie changes ${NAME}`, /^\d: .*does not offer an archive/, 3);
      await says(`coterie sql ${NAME} 'SELECT sum(total) FROM orders' --at latest`, /^0: [^]*\b50\n/);

      const since = await mark();
      await old.call('reprice', 1);
      await deployment.client(1).call('reprice', 2);
      await says(
        `coterie changes ${NAME} --since ${since}`,
        /^0: [^]* {2}\? on node 3: 1 row\n[^]* reprice .*on node 1/,
      );
      await says(`coterie undo ${NAME} --since ${since} --command '?' --yes`, /^0: [^]*Put back 1 row/);
      assert.equal(await old.call('sum'), 40);

      await deployment.kill(2, 3);
      await deployment.status(1, /Not quorate/);
      await says('coterie quorum expected 1 && coterie force --yes', /^0: /);
      await says(`coterie undo ${NAME} --since ${since} --yes`, /^0: [^]*Put back 1 row/);
      assert.equal(await deployment.client(1).call('sum'), 50);
    });
  });
});
