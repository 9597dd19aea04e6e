import { printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import type { EngineAdmin } from '@coterie/sdk/define';
import { askNode } from '@coterie/store-leveldb/internal';

/** The flags with which the operator has chosen a node. */
export interface NodeFlags {
  readonly 'run-dir'?: string | undefined;
  readonly node?: number | undefined;
}

export function undoCommand(engine: string, id: string, { 'run-dir': runDir, node }: NodeFlags): string {
  const words = ['coterie', 'undo', engine, id];
  if (runDir !== undefined) words.push('--run-dir', runDir);
  if (node !== undefined) words.push('--node', `${node}`);
  const quoted = words.map((word) => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`));
  return printable(`To undo this: ${quoted.join(' ')}`);
}

/**
 * Makes the client's changes one call in the history, and returns the line that says how to undo it. Returns undefined
 * if the node does not archive the engine, so that nothing is promised that cannot be kept.
 */
export async function beginUndoable(
  admin: EngineAdmin,
  engine: string,
  runDir: string,
  flags: NodeFlags,
): Promise<string | undefined> {
  const id = admin.beginCall();
  // A repair must also work on a node without the plugin, or with an earlier release.
  return (await isArchived(engine, runDir).catch(() => false)) ? undoCommand(engine, id, flags) : undefined;
}

/** The node's answer waits for the archive's folder, which may hang. So it is asked only if the engine has no backup yet. */
async function isArchived(engine: string, runDir: string): Promise<boolean> {
  const key = `runtime.archive.since.${engine}`;
  if ((await readKeys(runDir, [key])).has(key)) return true;
  const { folder, engines } = await askNode(runDir, engine);
  return folder !== undefined && Object.hasOwn(engines, engine);
}
