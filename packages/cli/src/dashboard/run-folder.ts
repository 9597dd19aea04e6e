import { runningCluster } from '@coterie/cli-kit';

/**
 * Returns a function that finds the present run folder of a node. A development cluster gets new folders at each start.
 * The function never changes to another node or cluster.
 */
export function followRunDir(runDir: string, project: string): () => string {
  const nodes = () => runningCluster(project)?.nodes ?? [];
  const id = nodes().find((node) => node.runDir === runDir)?.nodeId;
  if (id === undefined) return () => runDir;
  return () => nodes().find(({ nodeId }) => nodeId === id)?.runDir ?? runDir;
}
