import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '@coterie/test-support';
import type { Site } from './site.js';

/** Compiles a C file of the project, and returns the library for `LD_PRELOAD`. */
export async function compilePreload(site: Site, source: string): Promise<string> {
  const library = join(site.folder, 'preload.so');
  await promisify(execFile)('gcc', ['-shared', '-fPIC', '-Wall', '-o', library, join(ROOT, source)]);
  return library;
}
