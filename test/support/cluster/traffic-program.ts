import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cSource } from '../index.js';

let compiled: string | undefined;

/** Returns the path of the traffic client in C, which is compiled once for this process. */
export function trafficProgram(): string {
  return (compiled ??= compile());
}

function compile(): string {
  const source = cSource('cpg-traffic');
  const program = join(mkdtempSync(join(tmpdir(), 'coterie-clients-')), 'cpg-traffic');
  execFileSync('gcc', ['-O1', '-Wall', '-o', program, source, '-lcpg', '-lquorum']);
  process.once('exit', () => rmSync(join(program, '..'), { recursive: true, force: true }));
  return program;
}
