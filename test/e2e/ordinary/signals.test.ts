/**
 * Which process of a program gets a signal, and when. Where releases disagree, the default loses no work, and a row with
 * an option has the other outcome. With SCENARIO_PROJECT, the column of that release is expected.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { isAlive, now, until } from '@coterie/test-support';
import { Project } from './project.js';

const CLI = 'node_modules/@coterie/cli/bin/coterie.js';
const KILL_TIMEOUT_MS = 40_000;
/** Longer than 80 % of that, and than the 30 s of `coterie lock` in 0.1.7. */
const WATCH_MS = 36_000;
/** A signal before this time has had no delay. */
const AT_ONCE_MS = 15_000;

/**
 * The process that is watched. `timeout` of coreutils 9.1 exits without its job if a signal comes before its fork() has
 * returned, so the job waits until its parent sleeps.
 */
const JOB = `trap ': >signalled; exit' HUP INT TERM
while grep -qs '^State:.[RD]' /proc/$PPID/status; do sleep 0.01; done
echo $$ >pid.new; mv pid.new pid
while [ -e pid ]; do sleep 1 & wait; done`;

/** A program in Node.js that survives all signals, and ends with its child. */
const node = (child: string): string =>
  `exec ${process.execPath} -e "
    for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => {});
    require('child_process').${child}"`;

/** Scripts for bash. */
const SHAPES = {
  'a child': node(`spawn('sh', ['job'])`),
  'a detached worker': node(`spawn('sh', ['job'], { detached: true })`),
  'the detached worker of a program that ends': `setsid sh job & wait`,
  'an orphan': node(`exec('setsid -f sh job')`),
  'the job of Node.js under timeout': node(`spawn('timeout', ['300', 'sh', 'job'])`),
  'the job of Node.js under sh -c and timeout': node(`exec('timeout 300 sh job; echo over')`),
  'the job of a script under timeout': `timeout 300 sh job; echo over`,
  'the job of a script with a trap under timeout': `trap : HUP TERM; timeout 300 sh job; echo over`,
  'the job of a script with a trap in a subshell': `trap : HUP TERM; x=$(timeout 300 sh job; echo over)`,
  'the job of a script with a trap and job control': `set -m; trap : HUP TERM; sh job; echo over`,
  'the job of a script with a trap under setsid': `trap : HUP TERM; setsid -w sh job; echo over`,
};

/** `never`: the process can finish its work. `escapes`: it outlives its program. */
type Outcome = 'at once' | 'late' | 'never' | 'escapes';
type Row = readonly [
  shape: keyof typeof SHAPES,
  supervisor: 'sam' | 'sam run' | 'lock',
  signal: NodeJS.Signals,
  workerDelaySeconds: number | undefined,
  outcome: Outcome,
];
const _ = undefined;

// prettier-ignore
const TABLE: readonly Row[] = [
  // The process                                      under      signal    delay outcome
  ['a child',                                         'sam',     'SIGTERM', _,  'at once'],
  ['a child',                                         'lock',    'SIGTERM', _,  'at once'],
  ['a child',                                         'lock',    'SIGHUP',  _,  'at once'],
  ['a detached worker',                               'sam',     'SIGTERM', _,  'late'],
  ['a detached worker',                               'sam',     'SIGTERM', 0,  'at once'],
  ['a detached worker',                               'sam',     'SIGTERM', 40, 'never'],
  ['a detached worker',                               'sam run', 'SIGTERM', 0,  'at once'],
  ['a detached worker',                               'lock',    'SIGTERM', _,  'never'],
  ['a detached worker',                               'lock',    'SIGINT',  _,  'never'],
  ['a detached worker',                               'lock',    'SIGTERM', 30, 'late'],
  ['a detached worker',                               'lock',    'SIGHUP',  _,  'never'],
  ['a detached worker',                               'lock',    'SIGHUP',  1,  'never'],
  ['a detached worker',                               'lock',    'SIGHUP',  0,  'at once'],
  ['the detached worker of a program that ends',      'sam',     'SIGTERM', _,  'at once'],
  ['the detached worker of a program that ends',      'lock',    'SIGTERM', _,  'at once'],
  ['the detached worker of a program that ends',      'lock',    'SIGHUP',  _,  'at once'],
  ['an orphan',                                       'sam',     'SIGTERM', _,  'at once'],
  ['an orphan',                                       'lock',    'SIGTERM', _,  'at once'],
  ['an orphan',                                       'lock',    'SIGHUP',  _,  'never'],
  ['the job of Node.js under timeout',                'sam',     'SIGTERM', _,  'late'],
  ['the job of Node.js under timeout',                'lock',    'SIGTERM', _,  'never'],
  ['the job of Node.js under timeout',                'lock',    'SIGTERM', 0,  'at once'],
  ['the job of Node.js under sh -c and timeout',      'sam',     'SIGTERM', _,  'late'],
  ['the job of Node.js under sh -c and timeout',      'lock',    'SIGTERM', _,  'never'],
  ['the job of a script under timeout',               'sam',     'SIGTERM', _,  'at once'],
  ['the job of a script under timeout',               'lock',    'SIGTERM', _,  'at once'],
  // A shell runs its trap only after its job. Without a signal, that job would have no time left to save its work.
  ['the job of a script with a trap under timeout',   'sam',     'SIGTERM', _,  'at once'],
  ['the job of a script with a trap under timeout',   'lock',    'SIGTERM', _,  'at once'],
  ['the job of a script with a trap under timeout',   'lock',    'SIGHUP',  _,  'never'],
  ['the job of a script with a trap in a subshell',   'lock',    'SIGTERM', _,  'at once'],
  ['the job of a script with a trap and job control', 'sam',     'SIGTERM', _,  'at once'],
  ['the job of a script with a trap and job control', 'lock',    'SIGTERM', _,  'at once'],
  ['the job of a script with a trap under setsid',    'lock',    'SIGTERM', _,  'never'],
];

/** The program of a row, in a folder of its own. */
class Program {
  readonly script: string;
  private readonly folder: string;

  constructor(
    project: Project,
    readonly name: string,
    readonly row: Row,
  ) {
    this.folder = dirname(project.write(`${name}/job`, JOB));
    this.script = project.write(`${name}/main`, `cd ${this.folder}; echo $$ >main.pid\n${SHAPES[row[0]]}`);
  }

  get works(): boolean {
    return existsSync(join(this.folder, 'pid'));
  }

  get section(): string {
    const delay = this.row[3] === undefined ? '' : `worker_delay: ${this.row[3] * 1000}\n`;
    return `process {\nname: ${this.name}\ncommand: exec bash ${this.script}\nkill_timeout: ${KILL_TIMEOUT_MS}\n${delay}}\n`;
  }

  get command(): string[] {
    const [, supervisor, , seconds] = this.row;
    const isLock = supervisor === 'lock';
    return [
      ...(isLock ? ['lock', this.name] : ['sam', 'run', '--kill-timeout', `${KILL_TIMEOUT_MS}`]),
      ...(seconds === undefined ? [] : ['--worker-delay', `${isLock ? seconds : seconds * 1000}`]),
      ...['--', 'bash', this.script],
    ];
  }

  /** Call it when the supervisor has got the signal. */
  async outcome(): Promise<Outcome> {
    for (const start = now(); now() < start + WATCH_MS; await setTimeout(200))
      if (existsSync(join(this.folder, 'signalled'))) return now() < start + AT_ONCE_MS ? 'at once' : 'late';
    const runs = (file: string): boolean => isAlive(Number(readFileSync(join(this.folder, file), 'utf8')));
    assert.ok(runs('pid'), `the process of ${this.row.slice(0, 4).join()} was killed`);
    return runs('main.pid') ? 'never' : 'escapes';
  }

  finish(): void {
    rmSync(join(this.folder, 'pid'), { force: true });
  }
}

describe('a signal to the supervisor reaches', function () {
  this.timeout(240_000);
  /** The daemon of the first one is stopped, and that of the second one serves the commands. */
  const projects: Project[] = [];
  let programs: Program[] = [];
  let outcomes: Outcome[];

  // All rows run at once, because many wait for the same time.
  before(async () => {
    projects.push(new Project(), new Project());
    const [stopped, serving] = projects as [Project, Project];
    programs = TABLE.map((row, i) => new Program(serving, `row${i}`, row));
    const sections = programs.flatMap((each) => (each.row[1] === 'sam' ? each.section : []));
    const [daemon] = await Promise.all([stopped.daemon(`sam {\n${sections.join('')}}\n`), serving.daemon()]);
    const commands = programs
      .filter(({ row }) => row[1] !== 'sam')
      .map(({ command, row }) => [serving.run(process.execPath, CLI, ...command), row[2]] as const);
    const said = (): string => [daemon, ...commands.map(([each]) => each)].map((each) => each.said).join('');
    await until(() => programs.every(({ works }) => works), said, 120_000);
    daemon.child.kill();
    for (const [{ child }, signal] of commands) child.kill(signal);
    outcomes = await Promise.all(programs.map((each) => each.outcome()));
  });

  after(async () => {
    for (const each of programs) each.finish();
    await Promise.all(projects.map((project) => project.remove()));
  });

  for (const [i, row] of TABLE.entries()) {
    const [shape, supervisor, signal, seconds, outcome] = row;
    const option = seconds === undefined ? '' : ` with a worker delay of ${seconds} s`;
    it(`${shape}, ${signal} to ${supervisor}${option}: ${outcome}`, () => assert.equal(outcomes[i], outcome));
  }
});
