/** `npm run tarball` writes the package `coterie`, built and with all its dependencies inside, and prints its path. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { ready, root } from '../scripts/build/ready.mjs';
import { writeStandalone } from '../scripts/build/standalone.mjs';

if (!(await ready())) process.exit(1);
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const output = join(root, 'build', 'packages');
const file = join(output, `coterie-${version}.tgz`);
const work = mkdtempSync(join(tmpdir(), 'coterie-tarball-'));
try {
  writeStandalone(join(work, 'package'));
  mkdirSync(output, { recursive: true });
  // Another process may be installing the previous file.
  const draft = `${file}.${process.pid}`;
  // npm pack would filter the files of the dependencies a second time.
  execFileSync('tar', ['czf', draft, '--owner=0', '--group=0', '--mode=u=rwX,go=rX', '-C', work, 'package']);
  renameSync(draft, file);
  console.log(relative(process.cwd(), file));
} finally {
  rmSync(work, { recursive: true, force: true });
}
