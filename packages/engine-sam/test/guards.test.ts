import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support';
import { checkTerms } from '../dist/client/check-terms.js';
import { storedEnvironment } from '../dist/daemon/configured.js';
import { Program } from '../dist/daemon/program.js';
import { Singletons } from '../dist/singleton/singletons.js';

describe('A node', () => {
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

  it('are masked in its output, which is muted if they are unknown', () => {
    const adopted = (section: string): unknown[] => {
      const done: unknown[] = [];
      const output = { mute: () => done.push('mute'), mask: (variables: string[]) => done.push(variables) };
      const supervision = { adopt: () => done.push('adopt') > 0 };
      assert.equal(Program.prototype.adopt.call({ output, supervision }, { section } as never), true);
      return done;
    };
    assert.deepEqual(adopted('{"environment":["A=secret"]}'), [['A=secret'], 'adopt']);
    assert.deepEqual(adopted(''), ['mute', 'adopt']);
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
