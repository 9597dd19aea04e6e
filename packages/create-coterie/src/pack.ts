import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Header } from 'tar/header';
import { list } from 'tar/list';
import { Pax } from 'tar/pax';
import { globSync } from 'tinyglobby';
import type { LocalPackage } from './local-packages.js';
import { textOfJson } from './package-json.js';
import { PUBLISHED, TEMPLATES } from './templates.js';

const BLOCK_BYTES = 512;

/**
 * Returns the tarball of an installed or built package. `npm pack` takes seconds, and runs the package's scripts, which
 * write into a folder that may be read-only, or in use.
 */
export function pack({ path, json }: LocalPackage): Buffer {
  const own = filesIn(path, ['package.json', ...(json.files ?? []), '!templates'], '');
  const templates =
    json.name === 'create-coterie' ? filesIn(TEMPLATES, ['**', `!${PUBLISHED}`], 'templates/') : [];
  return tarballOf([...own.map((file) => withScopedGenerator(file, json)), ...templates]);
}

/**
 * npm looks up the dependencies of a tarball before it sees that the project has them, and a project can disable the
 * registry only for a scope. The project's create-coterie satisfies this alias, because npm compares only the version.
 */
function withScopedGenerator(file: PackedFile, json: LocalPackage['json']): PackedFile {
  if (file.path !== 'package.json' || json.dependencies?.['create-coterie'] === undefined) return file;
  const dependencies = { ...json.dependencies, 'create-coterie': `npm:@coterie/create@${json.version}` };
  return { ...file, data: Buffer.from(textOfJson({ ...json, dependencies })) };
}

export interface PackedFile {
  /** Within the package. */
  readonly path: string;
  readonly data: Buffer;
  readonly isExecutable?: boolean;
}

export function tarballOf(files: readonly PackedFile[]): Buffer {
  return gzipSync(Buffer.concat([...files.flatMap(entryOf), Buffer.alloc(2 * BLOCK_BYTES)]));
}

/** Returns the files of a package's tarball. Like the package managers, it ignores links. */
export function unpack(file: string, isWanted: (path: string) => boolean = () => true): PackedFile[] {
  const files: PackedFile[] = [];
  list({
    file,
    sync: true,
    onReadEntry(entry) {
      const path = entry.path.slice(entry.path.indexOf('/') + 1);
      if (!/^(Old|Contiguous)?File$/.test(entry.type) || !isWanted(path)) return;
      const chunks: Buffer[] = [];
      const isExecutable = ((entry.mode ?? 0) & 0o100) !== 0;
      entry.on('data', (chunk) => chunks.push(Buffer.from(chunk)));
      entry.on('end', () => files.push({ path, data: Buffer.concat(chunks), isExecutable }));
    },
  });
  return files;
}

function filesIn(cwd: string, patterns: string[], prefix: string): PackedFile[] {
  return globSync(patterns, { cwd, dot: true })
    .sort()
    .map((path) => ({
      path: prefix + path,
      data: readFileSync(join(cwd, path)),
      isExecutable: (statSync(join(cwd, path)).mode & 0o100) !== 0,
    }));
}

function entryOf({ path, data, isExecutable }: PackedFile): Buffer[] {
  const header = new Header({
    path: `package/${path}`,
    type: 'File',
    size: data.length,
    mode: isExecutable ? 0o755 : 0o644,
    mtime: new Date(0),
  });
  const block = Buffer.alloc(BLOCK_BYTES);
  const extension = header.encode(block) ? [new Pax({ path: `package/${path}` }).encode()] : [];
  return [...extension, block, data, Buffer.alloc(-data.length & (BLOCK_BYTES - 1))];
}
