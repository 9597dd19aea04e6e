import { join as joinPath } from 'node:path';
import { join } from '@coterie/member';
import type { EngineDefinition } from '@coterie/sdk/define';
import { freePorts } from './locks/etcd.js';

/** Starts a cluster of one durable member in this process. */
export async function loneMember(folder: string, engine: EngineDefinition): ReturnType<typeof join> {
  const [port] = await freePorts(1);
  return join({
    cluster: 'bench',
    node: 1,
    members: { 1: { ring0_addr: '127.0.0.1', ring0_port: port! } },
    folder,
    runDir: joinPath(folder, 'run'),
    key: false,
    engines: [engine],
  });
}
