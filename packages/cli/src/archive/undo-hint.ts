import { printable } from '@coterie/cli-kit';
import type { EngineAdmin } from '@coterie/sdk/define';
import { askNode } from '@coterie/store-leveldb/internal';

/** @param runDir the run folder, if the operator has named one */
export function undoCommand(engine: string, id: string, runDir: string | undefined): string {
  const quoted = (word: string): string => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  return printable(`To undo this: coterie undo ${engine} ${id}${runDir === undefined ? '' : ` --run-dir ${quoted(runDir)}`}`);
}

/**
 * Makes the client's changes one call in the history, and returns the line that says how to undo it. Returns undefined
 * if the node does not archive the engine, so that nothing is promised that cannot be kept.
 */
export async function beginUndoable(
  admin: EngineAdmin,
  engine: string,
  runDir: string,
  flags: { readonly 'run-dir'?: string | undefined },
): Promise<string | undefined> {
  const id = admin.beginCall();
  // A repair must also work on a node without the plugin, or with an earlier release.
  const answer = await askNode(runDir, engine).catch(() => undefined);
  const isArchived = answer?.folder !== undefined && Object.hasOwn(answer.engines, engine);
  return isArchived ? undoCommand(engine, id, flags['run-dir']) : undefined;
}
