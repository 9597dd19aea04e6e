import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Processes, ProcessListener } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { cluster, locksPlugin, type SimulatedCluster } from '@coterie/testkit';
import { checkTerms } from '../dist/client/check-terms.js';
import { storedEnvironment } from '../dist/daemon/configured.js';
import { plugin } from '../dist/index.js';
import { Singletons } from '../dist/singleton/singletons.js';
import { Lab, NAME, schema } from './lab.js';

/** Collects the listeners of the next daemon's processes. Simulated programs have no output, so tests write to these. */
function listenersOn(c: SimulatedCluster): ProcessListener[] {
  const listeners: ProcessListener[] = [];
  const programs = c.programs(1);
  const portOf = programs.of.bind(programs);
  mock.method(programs, 'of', (...args: Parameters<typeof portOf>): Processes => {
    const port = portOf(...args);
    return {
      ...port,
      start: (what, listener) => (listeners.push(listener), port.start(what, listener)),
      adopt: (identity, listener) => (listeners.push(listener), port.adopt(identity, listener)),
    };
  });
  return listeners;
}

describe('A node', () => {
  it('finds the quorum provider that a singleton needs in its configuration', async () => {
    for (const provider of ['corosync_votequorum', []]) {
      const sam = { process: [{ name: NAME, command: 'serve', singleton: 'yes' }] };
      const plugins = [locksPlugin, { name: 'sam', plugin, schema }];
      const c = cluster({ nodes: 2, plugins, config: { sam, quorum: { provider } } });
      c.start(1);
      const node = c.node(1);
      await c.run(100);
      const said = [c.trace.text(), ...node.log].join();
      assert.equal(/singleton: yes, but .*needs a quorum provider/.test(said), provider.length === 0);
    }
  });

  function problemOf(more: object): string | undefined {
    const time = new ManualTime();
    const ports = { timers: time, clock: time, locks: {}, processes: {}, cluster: {}, hasProvider: false };
    return new Singletons({ ...ports, ...more } as never).problem();
  }

  it('runs singletons without a quorum provider only if it is the only node', () => {
    for (const nodes of [undefined, [1]]) assert.equal(problemOf({ cluster: { nodes } }), undefined);
    const cluster = { nodes: [1, 2] };
    assert.match(problemOf({ cluster })!, /needs a quorum provider/);
    assert.equal(problemOf({ cluster, hasProvider: true }), undefined);
  });

  it('runs no singletons without locks or without a keeper', () => {
    assert.match(problemOf({ locks: undefined })!, /no plugin provides Locks/);
    assert.equal(problemOf({ processes: { keeperProblem: () => 'no keeper' } }), 'no keeper');
  });
});

describe('The variables of a process that an earlier daemon has started', () => {
  it('are known only if its stored section can be read', () => {
    const stored = ['{"environment":["A=secret"]}', '{}', '{"environment":1}', ''];
    assert.deepEqual(stored.map(storedEnvironment), [['A=secret'], [], undefined, undefined]);
  });

  /** Returns the log lines for the output of a process that has outlived its daemon. */
  async function outputAfterRestart(isRemovedBefore: boolean): Promise<string[]> {
    const lab = await Lab.settled({ environment: 'PASSWORD=hunter2hunter2' }, (program) => {
      program.onSignal = () => undefined;
    });
    const c = lab.cluster;
    await lab.until(() => lab.running.length === 1);
    // The daemon stores no section for a process that it is ending.
    if (isRemovedBefore) c.reload({ sam: { process: [] } });
    await c.run(500);
    c.kill(1);
    c.write({ sam: { process: [{ name: NAME, command: 'serve' }] } });
    const listeners = listenersOn(c);
    c.start(1);
    await lab.until(() => listeners.length > 0);
    listeners[0]!.output!(['uses hunter2hunter2'], 0);
    return c.node(1).log.filter((line) => line.includes('| uses'));
  }

  it('are masked in its output, although the configuration no longer has them', async () => {
    const lines = await outputAfterRestart(false);
    assert.equal(lines.length, 1);
    assert.doesNotMatch(lines[0]!, /hunter2/);
  });

  it('mute its output if they are unknown', async () => assert.deepEqual(await outputAfterRestart(true), []));
});

describe('The variables of a process that this daemon has started', () => {
  it('are masked in its output, also after a reload has changed them', async () => {
    const lab = await Lab.settled({});
    const c = lab.cluster;
    const sectionOf = (password: string) => ({
      sam: { process: [{ name: NAME, command: 'serve', environment: `PASSWORD=${password}` }] },
    });
    c.leave(1);
    await c.runUntil(() => c.alive(1) === undefined);
    const listeners = listenersOn(c);
    c.write(sectionOf('hunter2hunter2'));
    c.start(1);
    await lab.until(() => listeners.length === 1);
    listeners[0]!.output!(['uses hunter2hunter2'], 0);
    c.reload(sectionOf('hunter3hunter3'));
    await lab.until(() => listeners.length === 2);
    listeners[1]!.output!(['uses hunter3hunter3'], 0);
    const lines = c.node(1).log.filter((line) => line.includes('| uses'));
    assert.deepEqual([lines.length, /hunter/.test(lines.join())], [2, false]);
  });
});

describe('The terms of a supervised program', () => {
  const command = ['serve'] as const;

  it('lose the options that are undefined, and keep all others', () => {
    const policies = ['quit', 'restart', 'always'].map((policy) => ({ policy }));
    for (const more of [...policies, { health: 'pipe' }, { warnSignal: 'SIGHUP' }, { warnSignal: 1 }])
      assert.deepEqual(checkTerms({ command, backoff: undefined, ...more } as never), { command, ...more });
  });

  it('are refused with an unknown option, or with an invalid command or signal', () => {
    for (const more of [
      { polcy: 'quit' },
      { directory: 1 },
      { command: 'a' },
      { command: [] },
      { warnSignal: 'HUP' },
    ])
      assert.throws(() => checkTerms({ command, ...more } as never), { code: 'COTERIE_E_ARGUMENT' });
  });
});
