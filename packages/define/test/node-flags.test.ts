import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import type { Mock } from 'node:test';
import { inheritedByProcess } from '../dist/workers/node-flags.js';
import { PoolBench, restoreChildren } from './fake-children.js';

describe('NODE_OPTIONS of a child process', () => {
  const { NODE_OPTIONS } = process.env;

  afterEach(() => {
    restoreChildren();
    if (NODE_OPTIONS === undefined) delete process.env['NODE_OPTIONS'];
    else process.env['NODE_OPTIONS'] = NODE_OPTIONS;
  });

  function inherited(options: string, role: 'actions' | 'trials' = 'actions'): string | undefined {
    process.env['NODE_OPTIONS'] = options;
    return inheritedByProcess(role).env['NODE_OPTIONS'];
  }

  it('reaches the process that a job starts without its harmful flags', () => {
    process.env['NODE_OPTIONS'] = '--input-type=module --no-warnings';
    new PoolBench().submit('job');
    const [, , { env }] = (spawn as Mock<typeof spawn>).mock.calls[0]!.arguments;
    assert.equal(env?.['NODE_OPTIONS'], '--no-warnings');
  });

  for (const harmful of [
    '--abort-on-uncaught-exception',
    '--abort_on_uncaught_exception',
    '"--inspect=127.0.0.1:9229"',
    '--inspect-port 9229',
    '--title "my shop --no-warnings"',
    '--input-type=module',
    '--report-filename=report.json',
    '--trace-events-enabled',
  ])
    it(`lacks ${harmful}`, () => {
      assert.equal(inherited(harmful), undefined);
      for (const role of ['actions', 'trials'] as const)
        assert.equal(inherited(`-r agent  ${harmful} --no-warnings`, role), '-r agent --no-warnings');
    });

  for (const harmless of [
    '--require dd-trace/init --max-old-space-size=500',
    '--require "/opt/my agent/--inspect.js"',
    String.raw`--require "/opt/a \"b\" \\c.js" --import /opt/a\b.js`,
  ])
    it(`keeps ${harmless}`, () => assert.equal(inherited(harmless), harmless));

  it('keeps a quoted value in one word with its flag', () =>
    assert.equal(inherited('--require="/my agent.js"'), '"--require=/my agent.js"'));
});
