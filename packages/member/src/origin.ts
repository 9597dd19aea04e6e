/* The file in a run folder that describes the process which runs the node. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '@coterie/sdk/internal';
import type { MemberConfiguration } from './configuration.js';
import { engineDigest } from './engine-digest.js';
import { refused } from './refused.js';

const ORIGIN = 'origin.json';

/** All fields are absent if the file is missing or cannot be read. */
interface Origin {
  readonly cluster?: string;
  readonly clusterId?: string;
  readonly folders?: readonly string[];
  readonly pid?: number;
  readonly code?: string;
  readonly port?: number;
  readonly keys?: readonly string[];
}

/** Lets other processes, and the command `coterie`, tell the members of different clusters and projects apart. */
export function writeOrigin(folder: string, options: MemberConfiguration, port: number): void {
  const origin: Origin = {
    cluster: options.cluster,
    clusterId: clusterIdOf(options),
    folders: options.programFolders,
    pid: process.pid,
    code: engineDigest(options),
    port,
    keys: fingerprintsOf(options),
  };
  writeFileSync(join(folder, ORIGIN), JSON.stringify(origin));
}

export function readOrigin(folder: string): Origin {
  return attempt(() => JSON.parse(readFileSync(join(folder, ORIGIN), 'utf8')) as Origin) ?? {};
}

/** Whether an earlier `join` of this process runs the node of a run folder, with other code, as after a hot reload. */
export function runsOtherCodeHere(folder: string, options: MemberConfiguration): boolean {
  const { pid, code } = readOrigin(folder);
  return pid === process.pid && code !== engineDigest(options);
}

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the node of a run folder belongs to another cluster */
export function refuseOtherCluster(folder: string, options: MemberConfiguration, ownPort: number): void {
  const { cluster = options.cluster, port = ownPort, keys, pid } = readOrigin(folder);
  const running = `process ${pid} runs a member of the cluster ${JSON.stringify(cluster)} on port ${port}`;
  if (cluster !== options.cluster || port !== ownPort)
    throw refused(
      `${running} in ${folder}, but this process has the cluster ${JSON.stringify(options.cluster)} and port ${ownPort}. Give each its own "runDir".`,
    );
  if (keys?.some((key) => fingerprintsOf(options).includes(key)) === false)
    throw refused(
      `${running}, and has no key in common with this process. Give another cluster a port of its own. To change the key of this one, rotate it with "secondaryKey", or stop that process first.`,
    );
}

export function clusterIdOf({ cluster, port, nodes, discover }: MemberConfiguration): string {
  const places = nodes.map((node) => `${node.ring0_addr} ${node['ring0_port'] ?? port}`).sort();
  return digestOf([cluster, discover === undefined ? places : [discover.name, port]]);
}

export function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}

/** Members without a key have the fingerprint of the empty key in common. */
function fingerprintsOf({ key = new Uint8Array(), secondaryKey }: MemberConfiguration): string[] {
  return [key, ...(secondaryKey ? [secondaryKey] : [])].map((each) => digestOf([ORIGIN, ...each]));
}
