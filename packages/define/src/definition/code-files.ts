import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { attempt } from '@coterie/contract';
import { importGraph } from './import-graph.js';
import type { EngineSource } from './version.js';

/**
 * A file as it was when the node started. `identity` changes with each write, and spares reading a file that had none.
 */
export interface CodeFile {
  readonly path: string;
  readonly digest: string;
  identity: string | undefined;
}

/** An engine's code, as its node has loaded it. */
export interface LoadedCode {
  readonly source: EngineSource;
  readonly files: readonly CodeFile[];
}

/** Call it when the node starts: a later installation replaces the files. */
export function loadedCode(source: EngineSource): LoadedCode {
  const files: CodeFile[] = [];
  importGraph(source.modules, (path) => {
    const identity = identityOf(path);
    const text = read(path);
    if (text !== undefined) files.push({ path, digest: digestOf(text), identity });
    return text;
  });
  return { source, files };
}

/** Says why an import would now get other code than the node runs. Returns undefined if it would get the same. */
export function codeChange({ files }: LoadedCode): string | undefined {
  for (const file of files) {
    const identity = identityOf(file.path);
    if (identity === file.identity) continue;
    const text = read(file.path);
    if (text === undefined || digestOf(text) !== file.digest)
      return `${file.path} has changed since this node started`;
    file.identity = identity;
  }
  return undefined;
}

function identityOf(path: string): string | undefined {
  const stats = attempt(() => statSync(path, { bigint: true }));
  return stats && `${stats.dev} ${stats.ino} ${stats.size} ${stats.ctimeNs}`;
}

function read(path: string): string | undefined {
  return attempt(() => readFileSync(path, 'latin1'));
}

function digestOf(text: string): string {
  return createHash('sha256').update(text, 'latin1').digest('base64');
}
