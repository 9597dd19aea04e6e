/** Starts a cluster, measures it, and removes it. */
export async function whileRunning<
  Cluster extends { ready(): Promise<void>; close(): Promise<void> },
  Figure,
>(cluster: Cluster, measure: (cluster: Cluster) => Figure | Promise<Figure>): Promise<Figure> {
  try {
    await cluster.ready();
    return await measure(cluster);
  } finally {
    await cluster.close();
  }
}
