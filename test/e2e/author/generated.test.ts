import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Injectable } from '@coterie/sdk';
import { raw } from '@coterie/sdk';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { engineConformance, type Demand } from '@coterie/testkit';

/** The output of mocha's JSON reporter. */
interface Result {
  readonly stats: { readonly passes: number; readonly failures: number; readonly pending: number };
}

describe('A generated project', function () {
  this.timeout(120_000);
  let workshop: Workshop;
  let engine: string;
  let transport: string;

  before(() => {
    workshop = new Workshop();
    engine = workshop.generate('engine', '@acme/my-board', true);
    transport = workshop.generate('transport', 'my-loop');
    for (const project of [engine, transport]) workshop.run(project, 'tsc', '-b', '.', 'test');
  });

  after(() => workshop.remove());

  it('builds, lints and passes its tests without changes: an engine', () => {
    workshop.run(engine, 'oxlint');
    assert.deepEqual(tested(engine), { passes: 20, failures: 0, pending: 0 });
  });

  it('has a lint that names the lines of nondeterministic code and of a floating promise', () => {
    const mistakes = Object.entries({
      'Math.random()': 'no-restricted-properties',
      'Date.now()': 'no-restricted-globals',
      'new Date()': 'no-restricted-globals',
      '0; Promise.resolve()': 'no-floating-promises',
    });
    const lines = mistakes.map(([code], i) => `export const value${i} = ${code};\n`);
    const findings = mistakes.map(([, rule], i) => `(?=[^]*src/engine\\.ts:${i + 1}:.*${rule})`);
    const spoilt = workshop.spoil(engine, 'src/engine.ts', '', lines.join(''));
    assert.throws(
      () => workshop.run(spoilt, 'oxlint', '--format', 'unix'),
      new RegExp(`^${findings.join('')}`),
    );
  });

  // test/e2e/readme.test.ts runs its tests.
  it('builds and lints without changes: an engine in the short form', () => {
    const short = workshop.generate('engine', '@acme/rate-limiter');
    const manifest = readFileSync(join(short, 'package.json'), 'utf8');
    workshop.run(short, 'tsc', '-b', '.', 'test');
    workshop.run(short, 'coterie', 'generate', 'manifest');
    assert.equal(readFileSync(join(short, 'package.json'), 'utf8'), manifest);
    workshop.run(short, 'oxlint');
  });

  it('refuses the name events, and passes its tests with the name that it suggests instead', () => {
    assert.throws(() => workshop.generate('engine', 'events'), /module of Node\.js.*@acme\/events$/);
    const events = workshop.generate('engine', '@acme/events');
    workshop.run(events, 'tsc', '-b', '.', 'test');
    workshop.run(events, 'coterie', 'generate', 'manifest');
    const { passes, ...others } = tested(events);
    assert.ok(passes > 1);
    assert.deepEqual(others, { failures: 0, pending: 0 });
  });

  it('builds, lints and passes its tests without changes: a transport', () => {
    workshop.run(transport, 'oxlint');
    assert.deepEqual(tested(transport), { passes: 22, failures: 0, pending: 0 });
  });

  it('builds, lints and passes its tests without changes: a service', () => {
    const service = workshop.generate('service', '@acme/my-service');
    workshop.run(service, 'tsc', '-b', '.', 'test');
    workshop.run(service, 'oxlint');
    assert.deepEqual(tested(service), { passes: 1, failures: 0, pending: 0 });
  });

  it('passes the check of coteried without changes: a daemon', () => {
    const daemon = workshop.generate('daemon', 'my-daemon');
    const said = workshop.run(
      daemon,
      'coteried',
      ...['-t', '-c', 'corosync.conf', '--node', '1', '--project', '.'],
    );
    assert.match(said, /no errors\n$/);
  });

  const spoiltEngines: [string, string, string, string][] = [
    [
      'has no strategy to agree again',
      'sync = replicate',
      'unused = replicate',
      'lets members that were apart agree again',
    ],
    [
      'forgets what it restored',
      'restore: (board) => (this.board = board)',
      'restore: () => undefined',
      'gives a node that starts what the others have',
    ],
    [
      'keeps the shorter of two boards',
      'restore: (board)',
      'merge: (one, other) => (one.said < other.said ? one : other), restore: (board)',
      'keeps the changes of the side that had quorum',
    ],
    [
      'acknowledges a line at its delivery',
      'this.stability.reached(',
      '((listener) => listener(true))(',
      'loses no acknowledged change in a partition',
    ],
    [
      'changes its state before it is delivered',
      'const sent =',
      'this.board = { ...this.board, said: 7 }; const sent =',
      'does the same on every member, in the same order',
    ],
    [
      'sends what chance tells',
      '{ session, text })',
      '{ session, text: `${Math.random()}` })',
      'is deterministic: the same seed gives the same run',
    ],
    [
      'throws at an empty line that a program sends',
      'const sent =',
      "if (text === '') throw new Error('spoilt'); const sent =",
      'survives malformed requests',
    ],
    [
      'throws at an empty line that a member sends',
      'const number =',
      "if (text === '') throw new Error('spoilt'); const number =",
      'survives malformed messages',
    ],
    [
      'throws when it is to leave',
      'onConnect(client) {',
      "stop() { throw new Error('spoilt'); } onConnect(client) {",
      'leaves the ring when it is asked to',
    ],
    [
      'decides by the order in which its node heard',
      'const number = this.board.said + 1',
      'const number = this.cluster.nodeId',
      'agrees whatever happens while it synchronises',
    ],
  ];
  for (const [what, text, by, title] of spoiltEngines) {
    it(`fails its tests if it is an engine that ${what}`, async () => {
      const folder = workshop.spoil(engine, 'dist/engine.js', text, by);
      await assert.rejects(demand(await boardConformance(folder), title).run());
    });
  }

  function tested(project: string): Result['stats'] {
    const { stats } = JSON.parse(
      workshop.run(project, 'mocha', '--reporter', 'json', 'dist-test/**/*.test.js'),
    ) as Result;
    const { passes, failures, pending } = stats;
    return { passes, failures, pending };
  }
});

/** The conformance suite with the options of the generated tests, for a copy of the engine. */
async function boardConformance(folder: string): Promise<readonly Demand[]> {
  const built = (await import(pathToFileURL(join(folder, 'dist/index.js')).href)) as {
    MyBoardEngine: Injectable<{ board: unknown }>;
    Text: typeof raw;
  };
  return engineConformance({
    folder,
    engine: built.MyBoardEngine,
    state: ({ board }) => board,
    change: (program, n) => program.request(0, built.Text, { text: `line ${n}` } as never),
    acknowledges: true,
  });
}

function demand(demands: readonly Demand[], title: string): Demand {
  const found = demands.find((each) => each.title === title);
  assert.ok(found, title);
  return found;
}
