import { CoterieError, type NodeId, type Storage } from '@coterie/contract';
import { attempt } from '@coterie/contract/internal';

/** See the SDK's `DurableStores`. */
const STORE = /^(.+?)(?:_(\d+))?\.store$/;

interface StoreName {
  readonly file: string;
  readonly engine: string;
  /** Undefined if the store comes from a restore. */
  readonly node: NodeId | undefined;
}

export function stemOf(engine: string): string {
  return engine.replace(/[^\w-]/g, '_');
}

/** The name contains the node id, like that of the ring id's file. */
export function fileOf(engine: string, node: NodeId, suffix: string): string {
  return `${stemOf(engine)}_${node}.${suffix}`;
}

export function storesIn(files: readonly string[]): readonly StoreName[] {
  return files.flatMap((file) => {
    const [, engine, node] = STORE.exec(file) ?? [];
    return engine === undefined
      ? []
      : [{ file, engine, node: node === undefined ? undefined : Number(node) }];
  });
}

/** Nodes that have shared a folder since their first start may continue to share it. */
export function hasUsedFolder(files: readonly string[], engine: string, node: NodeId): boolean {
  return ['standing', 'owner'].some((suffix) => files.includes(fileOf(engine, node, suffix)));
}

/** @throws CoterieError COTERIE_E_STATE_IO */
export function readOrRetry<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw ioError(cause);
  }
}

/**
 * Makes sure that an engine neither loads the durable data of another cluster or node, nor starts empty beside data.
 * @param hasStore false if the engine is not durable, or this node has no plugin with stores
 * @throws CoterieError COTERIE_E_STATE_FOREIGN, COTERIE_E_STATE_IO
 */
export async function claimFolder(
  storage: Storage,
  engine: string,
  node: NodeId,
  cluster: string,
  hasStore: boolean,
): Promise<void> {
  const foreign = (store: StoreName, why: string): CoterieError => {
    const folder = storage.folder ?? 'the state folder';
    const names = store.node === undefined ? store.file : fileOf(engine, store.node, '*');
    const message = `${store.file} in ${folder} ${why}, or move ${names} out of the folder`;
    return new CoterieError('COTERIE_E_STATE_FOREIGN', message);
  };
  const files = readOrRetry(() => storage.list?.() ?? []);
  const stores = storesIn(files).filter((store) => store.engine === stemOf(engine));
  const own = stores.find((store) => store.node === node);
  const restored = stores.find((store) => store.node === undefined);
  const usable = own ?? restored;
  if (usable && !hasStore)
    throw foreign(
      usable,
      'would be ignored. Make the engine durable (check its definition and system.memory_engines) and install the plugin with its store (@coterie/store-leveldb)',
    );
  if (own && restored)
    throw foreign(restored, `would be ignored beside ${own.file}. Restore into an empty folder`);
  const [other] = usable || hasUsedFolder(files, engine, node) ? [] : stores;
  if (other)
    throw foreign(
      other,
      `belongs to node ${other.node}, and this is node ${node}. Use the folder of this node`,
    );
  if (!hasStore) return;

  const file = fileOf(engine, node, 'owner');
  const owner = ownerIn(readOrRetry(() => storage.read(file)));
  if (owner?.cluster === cluster && owner.node === node) return;
  if (own && owner) {
    const whose = `node ${owner.node} of the cluster ${JSON.stringify(owner.cluster)}`;
    throw foreign(
      own,
      `belongs to ${whose}. Use the folder of this node, or delete ${file} if you have only renamed the cluster`,
    );
  }
  await storage
    .save(file, new TextEncoder().encode(`${JSON.stringify({ cluster, node })}\n`))
    .catch((cause: unknown) => {
      // A wrong owner would lock this node out of the store that it is about to create. A missing one does not.
      if (owner) throw ioError(cause);
    });
}

/** Returns undefined if the file is missing or damaged. The members still compare their histories. */
function ownerIn(bytes: Uint8Array | undefined): { cluster: string; node: number } | undefined {
  const { cluster, node } =
    attempt(() => JSON.parse(new TextDecoder().decode(bytes)) as Record<string, unknown>) ?? {};
  return typeof cluster === 'string' && typeof node === 'number' ? { cluster, node } : undefined;
}

function ioError(cause: unknown): CoterieError {
  return new CoterieError('COTERIE_E_STATE_IO', cause instanceof Error ? cause.message : String(cause), {
    cause,
  });
}
