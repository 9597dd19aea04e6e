import { ConfdbClient } from '@coterie/engine-confdb/client';

/** The cluster as the daemon of this machine sees it. */
export interface NodeView {
  readonly node: number;
  readonly votes: number;
  readonly members: readonly number[];
  /** The engines that run on the node. */
  readonly engines: readonly string[];
  /** Why the node cannot write replicated state. Undefined if it is quorate and has the state. */
  readonly waiting: string | undefined;
  /** For each engine that keeps the node from becoming ready because it is missing or cannot run, a text that says so. */
  readonly unusable: readonly string[];
  /** For each engine with replicated state, the nodes whose majority decides about it. */
  readonly voters: readonly (readonly number[])[];
}

export async function nodeView(runDir: string): Promise<NodeView> {
  await using database = await ConfdbClient.connect({ runDir });
  const keys = new Map<string, string>();
  for (const prefix of ['nodelist.', 'runtime.members.', 'runtime.state.', 'runtime.services.'])
    for await (const { key, value } of database.iterate(prefix)) keys.set(key, String(value.value));
  const own = `nodelist.node.${keys.get('nodelist.local_node_pos')}`;
  return {
    node: Number(keys.get(`${own}.nodeid`)),
    votes: Number(keys.get(`${own}.quorum_votes`) ?? 1),
    members: [...keys].flatMap(([key, status]) => {
      const id = /^runtime\.members\.(\d+)\.status$/.exec(key)?.[1];
      return id !== undefined && status === 'joined' ? [Number(id)] : [];
    }),
    engines: [...keys.keys()].flatMap((key) => /^runtime\.services\.(.+)\.service_id$/.exec(key)?.[1] ?? []),
    waiting:
      keys.get('runtime.state.ready') === '1'
        ? undefined
        : (keys.get('runtime.state.waiting') ?? 'it is starting'),
    unusable: [...keys].flatMap(([key, text]) => {
      const [, engine, kind] = /^runtime\.state\.problem\.([^.]+)\.(missing|failed)$/.exec(key) ?? [];
      return keys.get(`runtime.state.serves.${engine}.${kind}`) === 'no'
        ? `the engine ${engine} ${text}`
        : [];
    }),
    voters: [...keys]
      .filter(([key, ids]) => key.endsWith('.voters') && ids !== '')
      .map(([, ids]) => ids.split(' ').map(Number)),
  };
}
