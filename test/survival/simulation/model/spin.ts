import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

const MODELS = join(ROOT, 'test/survival/simulation/model');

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

/** Searches all states of epochs.pml with these macros, and returns the report of spin. */
export function search(macros: string): string {
  return besideModels((run) => {
    run('spin', ...macros.split(' ').map((macro) => `-D${macro}`), '-a', 'epochs.pml');
    run('gcc', '-w', '-O1', '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c');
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
