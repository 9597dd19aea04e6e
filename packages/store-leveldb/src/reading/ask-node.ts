import { CsError, raw } from '@coterie/sdk';
import { Connections, ServiceError } from '@coterie/sdk/client';
import { SERVICE, StoreRequest, type ArchiveAnswer } from '../wire.js';

/**
 * Waits until the node's archive contains all acknowledged writes of an engine, or of all engines.
 * @throws RangeError if the node refuses, and COTERIE_E_CLIENT_* as `connect` of the SDK
 */
export async function askNode(runDir: string, engine = ''): Promise<ArchiveAnswer> {
  const connections = new Connections({ runDir });
  try {
    const service = { service: SERVICE, requests: StoreRequest, plugin: '@coterie/store-leveldb' };
    const node = await connections.connect(service);
    const answer = await node.call(StoreRequest.archive, raw, Buffer.from(engine), raw).catch(explained);
    return JSON.parse(Buffer.from(answer).toString()) as ArchiveAnswer;
  } finally {
    await connections.close();
  }
}

function explained(error: unknown): never {
  if (!(error instanceof ServiceError) || error.code !== 'COTERIE_E_CLIENT_REQUEST') throw error;
  throw new RangeError(
    error.csError === CsError.ACCESS
      ? 'this user may only read, which allows queries but not a look at the archive'
      : `this node does not offer an archive, perhaps because it runs an earlier release (${error.message})`,
  );
}
