import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

const MODELS = join(ROOT, 'test/survival/simulation/model');
const PASSED = join(ROOT, 'build/spin');

type Run = (file: string, ...args: string[]) => string;

function besideModels(use: (run: Run, cwd: string) => string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'coterie-model-'));
  try {
    cpSync(MODELS, cwd, { recursive: true });
    return use((file, ...args) => execFileSync(file, args, { cwd, encoding: 'utf8' }), cwd);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** Searches all states of a model with these macros. */
export function assertHolds(model: string, macros: string): void {
  verify(model, macros, '-O1', (report) => {
    assert.match(report, /errors: 0/);
    assert.doesNotMatch(report, /Search not completed|depth too small/);
  });
}

/** This search ends at the first violation, so optimising it would take longer than it saves. */
export function assertViolates(model: string, macros: string, assertion = /./): void {
  verify(model, macros, '-O0', (report) =>
    assert.match(/assertion violated.*/.exec(report)?.[0] ?? '', assertion, report),
  );
}

/**
 * Gives `check` the report of a search. A report that has passed is reused while the search has the same inputs, unless
 * `COTERIE_SPIN=all`.
 */
function verify(model: string, macros: string, level: string, check: (report: string) => void): void {
  const hash = createHash('sha256')
    .update(`${model} ${macros}`)
    .update(execFileSync('spin', ['-V']));
  // This file has the flags.
  for (const name of readdirSync(MODELS).sort())
    if (name.endsWith('.pml') || name === 'spin.ts') hash.update(readFileSync(join(MODELS, name)));
  const file = join(PASSED, hash.digest('hex'));
  const report =
    existsSync(file) && process.env['COTERIE_SPIN'] !== 'all'
      ? readFileSync(file, 'utf8')
      : search(model, macros, level);
  rmSync(file, { force: true });
  check(report);
  mkdirSync(PASSED, { recursive: true });
  writeFileSync(file, report);
}

/** Returns the report of spin. @param level that of gcc's optimisation */
function search(model: string, macros: string, level: string): string {
  return besideModels((run) => {
    run('spin', ...macros.split(' ').map((macro) => `-D${macro}`), '-a', model);
    run('gcc', '-w', level, '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c');
    return run('./pan', '-m10000', '-n');
  });
}

/** Runs a deterministic program in Promela, and returns what it prints. */
export function execute(program: string): string {
  return besideModels((run, cwd) => {
    writeFileSync(join(cwd, 'program.pml'), program);
    return run('spin', '-T', 'program.pml');
  });
}
