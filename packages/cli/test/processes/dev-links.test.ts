import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runningCluster } from '@coterie/cli-kit/internal';
import { CfgClient } from '@coterie/engine-cfg/client';
import { until } from '@coterie/test-support';
import { Coterie } from '../coterie.js';
import { Project } from '../project.js';

const PATIENCE = 30_000;

describe('coterie dev --links 2 --encrypt', function () {
  this.timeout(120_000);
  let project: Project;
  let dev: Coterie;
  const work = (name: string): string => join(project.folder, '.coterie/dev', name);

  before(async () => {
    project = new Project();
    dev = new Coterie(['dev', '--nodes', '2', '--links', '2', '--encrypt', '--no-demo'], project.folder);
    await dev.says(/stays up/);
  });

  after(async () => {
    dev.child.kill('SIGTERM');
    await dev.code();
    project.remove();
  });

  it('has links, each of which status shows', async () => {
    let shown = '';
    await until(
      async () => {
        const status = new Coterie(['status'], project.folder);
        await status.code();
        shown = status.out;
        return /^All is well\.$/m.test(shown) && /^ +2 .* +[\d.]+ +[\d.]+$/m.test(shown);
      },
      () => `two links with latencies in ${shown}`,
      PATIENCE,
    );
    assert.match(shown, /over knet, aes256\/sha256$/m);
    assert.match(shown, /^ +ms via +0 +1$/m);
  });

  it('has links, whose state a program can read', async () => {
    const { runDir } = runningCluster(project.folder)!.nodes[0]!;
    await using client = await CfgClient.connect({ runDir });
    const state = await client.nodeState(2);
    const links = state?.links.map(({ link, connected, source, destination }) => ({
      link,
      connected,
      ends: [source, destination],
    }));
    const ends = ['127.0.0.1', '127.0.0.1'];
    assert.deepEqual(links, [
      { link: 0, connected: true, ends },
      { link: 1, connected: true, ends },
    ]);
    assert.deepEqual([state?.reachable, state?.link.address], [true, '127.0.0.1']);
    assert.equal(await client.nodeState(9), undefined);
  });

  it('changes its key while it runs', async () => {
    const key = work('authkey');
    writeFileSync(`${key}.new`, randomBytes(256), { mode: 0o400 });
    renameSync(`${key}.new`, key);
    const reload = new Coterie(['reload'], project.folder);
    assert.equal(await reload.code(), 0, reload.out + reload.err);
    assert.match(reload.out, /^node 2: changes: totem\.keyfile$/m);
    const logs = [1, 2].map((node) => work(`node-${node}/coteried.log`));
    await until(
      () => logs.every((log) => readFileSync(log, 'utf8').includes('the old key is refused')),
      'the end of the old key',
      PATIENCE,
    );
    const status = new Coterie(['status'], project.folder);
    assert.equal(await status.code(), 0, status.out);
    assert.match(status.out, /^All is well\.$/m);
  });

  it('refuses a transport without links and encryption', async () => {
    const run = new Coterie(['dev', '--links', '2', '--transport', 'udpu'], project.folder);
    assert.equal(await run.code(), 1);
    assert.match(run.err, /^COTERIE_E_USAGE: transport udpu has one link and no encryption/);
  });
});
