import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { CsError, empty } from '@coterie/sdk';
import { connect, mayHaveTakenEffect, type ServiceError } from '@coterie/sdk/client';
import { describeEngine, use } from '@coterie/sdk/define';
import { json } from '@coterie/sdk/json';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import {
  ENGINES,
  SHORT_SERVICE,
  writeBuggyEngines,
  writeShortEngine,
  type EngineName,
} from './buggy-engines.js';

const NODES = [1, 2, 3];
const PATIENCE = 150_000;
const Act = json<{ bug: string; only?: number | undefined }>();

describeWith([program('setpriv')], 'the bugs of an engine, on three daemons', function () {
  this.timeout(2 * PATIENCE);
  let folder: string;
  let cluster: Cluster;
  let pids: number[];

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-bugs-'));
    const daemon = new DaemonFolder(join(folder, 'daemon'));
    daemon.install(writeBuggyEngines(folder));
    daemon.install(writeShortEngine(folder));
    cluster = await startRing({ nodes: 3, project: () => daemon.folder });
    pids = cluster.nodes.map(({ pid }) => pid);
  });

  // The traces and the clients' logs are not checked: a node that starts again in its process begins neither anew.
  after(async () => {
    await cluster?.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  /** Has the engine of node 1 multicast a bug, which all nodes run, or `only` one. */
  async function act(engine: EngineName, bug: string, only?: number, node = 1): Promise<void> {
    await using client = await connect({
      runDir: cluster.node(node).runDir,
      service: ENGINES[engine].service,
      wait: PATIENCE,
    });
    await client.call(0, Act, { bug, only }, empty);
  }

  const logged = (pattern: RegExp, nodes = NODES) =>
    untilNone(
      () => nodes.map((id) => cluster.node(id).log()).find((log) => !pattern.test(log)),
      `${pattern} in the log`,
      PATIENCE,
    );

  const status = (node: number) =>
    new Promise<string>((resolve) => {
      const command = [
        join(ROOT, 'packages/cli/bin/coterie.js'),
        'status',
        '--run-dir',
        cluster.node(node).runDir,
      ];
      execFile(process.execPath, command, (_, stdout, stderr) =>
        resolve((stdout + stderr).replace(/\s+/g, ' ')),
      );
    });

  /** The same processes carry messages of process groups, for the clients that they had from the start. */
  async function othersServe(): Promise<void> {
    await cluster.agree(NODES, PATIENCE);
    await cluster.exchange(100, 3);
    assert.deepEqual(
      cluster.nodes.map(({ pid }) => pid),
      pids,
    );
  }

  it('answers the caller of a delivery handler that throws, and reports it in the status', async () => {
    await assert.rejects(act('steady', 'throws'), (error: ServiceError) => {
      assert.match(error.message, /delivery 0 \(act\) threw Error: boom/);
      return error.csError === CsError.LIBRARY && mayHaveTakenEffect(error);
    });
    await act('steady', 'nothing');
    await logged(/delivery 0 \(act\) threw: Error: boom/);
    const shown = await status(2);
    assert.match(shown, /The engine steady has failed on this node: delivery 0 \(act\) threw Error: boom/);
    assert.doesNotMatch(shown, /All is well/);
  });

  it('reports states that have diverged', async () => {
    await act('steady', 'random', 2);
    await logged(/\[STEADY\].* the replicated state has diverged.*COTERIE_E_STATE_DIVERGED/i);
    await untilNone(
      async () => {
        const shown = await status(3);
        return shown.includes('state of the engine steady has diverged: nodes {1 3} vs {2}')
          ? undefined
          : shown;
      },
      'the status',
      PATIENCE,
    );
  });

  it('attributes rejected promises and exceptions of callbacks to their engines, and applies onFailure', async () => {
    await act('steady', 'rejects');
    await logged(/\[STEADY\].* a promise of delivery 0 \(act\) threw: Error: ENOENT/i);
    await act('fragile', 'rejectsText', 2);
    await logged(/fragile is suspended: a promise of delivery 0 \(act\) threw/, [2]);
    await act('phoenix', 'callback', 3);
    await logged(
      /phoenix is suspended: a callback of delivery 0 \(act\) threw, so it is started again[^]*phoenix takes part again/,
      [3],
    );
    await othersServe();
    await act('steady', 'nothing');
    await act('fragile', 'nothing');
  });

  it('takes neither a long job, nor a sleep, nor a stopped process for a loop', async () => {
    const before = cluster.node(2).log().length;
    // Together they exceed the timeout.
    await Promise.all(Array.from({ length: 6 }, () => act('patient', 'works', 2)));
    await act('patient', 'sleeps', 2, 2);
    const stopped = act('patient', 'stops', 2, 2);
    const stat = `/proc/${cluster.node(2).pid}/stat`;
    await untilNone(
      () => (/\) T /.test(readFileSync(stat, 'utf8')) ? undefined : 'it runs'),
      'the stop',
      PATIENCE,
    );
    await delay(2000);
    cluster.node(2).resume();
    await stopped;
    await othersServe();
    assert.doesNotMatch(cluster.node(2).log().slice(before), /watchdog/);
  });

  it('stops an endless loop after the default timeout, names it, and keeps the clients of other engines', async () => {
    await assert.rejects(
      act('looper', 'loops', 1),
      /the watchdog stopped delivery 0 \(act\) after 1\d\.\d s of CPU time/,
    );
    await logged(
      /\[LOOPER\].* the watchdog stopped delivery 0 \(act\).*COTERIE_E_ENGINE_LOOP[^]*at Object.loops .*buggy\/plugin.js:\d+/i,
      [1],
    );
    await othersServe();
    assert.match(
      await status(1),
      /The engine looper is suspended on this node: delivery 0 \(act\) exceeded its timeout/,
    );
  });

  it('restarts an engine whose loop calls the executive, if that is its policy', async () => {
    await act('phoenix', 'loopsAndCalls', 2);
    await logged(
      /phoenix is suspended: delivery 0 \(act\) exceeded its timeout, so it is started again[^]*phoenix takes part again/,
      [2],
    );
    await othersServe();
    await act('phoenix', 'nothing', undefined, 2);
  });

  it('stops a regular expression that backtracks without end on all nodes', async () => {
    await assert.rejects(act('regex', 'backtracks'), /the watchdog stopped delivery 0 \(act\)/);
    await logged(/regex is suspended: delivery 0 \(act\) exceeded its timeout/);
    await othersServe();
  });

  it('does the same for an engine of defineEngine', async () => {
    const at = { runDir: cluster.node(1).runDir };
    const engine = await describeEngine({ name: 'short', service: SHORT_SERVICE }, at);
    await using short = use(engine, at, { timeout: PATIENCE });
    await assert.rejects(short.call('typo'), /Cannot read properties of undefined/);
    assert.equal(await short.call('roll'), 1);
    assert.match(await status(1), /A handler of the engine short has a bug: command typo threw TypeError/);
    await short.call('forget');
    await logged(/a promise or callback that a handler has left behind threw: Error: forgotten/, [1]);
    await assert.rejects(short.call('spin'), { code: 'COTERIE_E_CALL_TIME_LIMIT' });
    await othersServe();
    assert.equal(await short.call('count'), 1);
  });

  it('starts a node again without an engine whose loop cannot be unwound', async () => {
    const bugs = [
      ['spinner', 'loopsLater'],
      ['eager', 'awaitsForEver'],
    ] as const;
    for (const [index, [engine, bug]] of bugs.entries()) {
      const node = index + 1;
      // The node may end before it has answered.
      await act(engine, bug, node, node).catch(() => undefined);
      await logged(new RegExp(`${engine} is suspended: the watchdog stopped [^]*ready for clients`), [node]);
      cluster.node(node).client.kill();
      cluster.node(node).startClient();
      await othersServe();
    }
    assert.match(
      await status(1),
      /The engine spinner is suspended on this node: the watchdog stopped a callback of delivery 0 \(act\).* at Timeout.later/,
    );
    await act('steady', 'nothing');
  });
});
