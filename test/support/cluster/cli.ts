import { join } from 'node:path';
import { ROOT } from '../index.js';
import type { ClusterNode, Outcome } from './nodes.js';

/** The command line of `coterie` for the daemon of a node. */
export function coterieLine(node: ClusterNode, ...args: readonly string[]): string[] {
  const program = join(ROOT, 'packages/cli/bin/coterie.js');
  return ['env', `COTERIE_RUN_DIR=${node.runDir}`, process.execPath, program, ...args];
}

/** Runs `coterie` beside the running daemon of a node. */
export function coterie(node: ClusterNode, ...args: readonly string[]): Promise<Outcome> {
  return node.run(...coterieLine(node, ...args));
}
