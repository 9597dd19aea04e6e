import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { describeWith, root } from '@coterie/test-support';

const priority = new URL('../dist/processes/priority.js', import.meta.url).href;

/** Runs code in a session of its own, with a nice value, and returns what it prints as JSON. */
function run(started: number, code: string): unknown {
  const program = `
    import { spawnSync } from 'node:child_process';
    import { readFileSync, readdirSync } from 'node:fs';
    import { getPriority } from 'node:os';
    import { atFirstPriority, takePriority } from ${JSON.stringify(priority)};
    const threads = () => [...new Set(readdirSync('/proc/self/task').map((id) => getPriority(Number(id))))];
    const session = () => Number(/nice (.*)/.exec(readFileSync('/proc/self/autogroup', 'utf8'))[1]);
    const child = () => Number(spawnSync('nice', { encoding: 'utf8' }).stdout);
    ${code}`;
  const command = [
    '-n',
    // nice adds to the value with which the tests run.
    `${started - getPriority()}`,
    'setsid',
    '-w',
    process.execPath,
    '--input-type=module',
    '-e',
    program,
  ];
  return JSON.parse(execFileSync('nice', command, { encoding: 'utf8' }));
}

describeWith([root], 'the priority of a process', () => {
  it('is that of all its threads and of its session, but not of the programs that it starts', () => {
    const code = `takePriority(-20);
      console.log(JSON.stringify([threads(), session(), atFirstPriority(child), child(), getPriority()]));`;
    assert.deepEqual(run(0, code), [[-20], -20, 0, -20, -20]);
  });

  it('stays as whoever has started it wanted', () => {
    const code = `takePriority(-20);
      console.log(JSON.stringify([threads(), session(), atFirstPriority(child)]));`;
    assert.deepEqual(run(5, code), [[5], 0, 5]);
  });
});
