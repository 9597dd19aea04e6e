import { lstatSync, readlinkSync, rmdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { membersRunDir } from '@coterie/sdk/client';
import { makeFolderSync, attempt } from '@coterie/sdk/internal';
import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import { digestOf, writeOrigin } from './origin.js';
import { ownPortOf, portOfNodeIn } from './own-port.js';
import { refused } from './refused.js';
import { electPrimary, type Secondary, type Primary } from './primary-election.js';

/** The longest path of a run folder that leaves room for the names of its sockets, also on macOS. */
const MAX_PATH_BYTES = 85;

/** A member's run folder. Without one both fields are undefined, and no other process can share the node. */
export interface RunFolder {
  readonly folder?: string | undefined;
  readonly election?: Primary | Secondary | undefined;
  /** The port that this process would bind. */
  readonly port?: number;
}

type Elected = { readonly folder: string; readonly election: Primary | Secondary };

/**
 * Opens the run folder of a member. All processes that would bind the same UDP port as this member get the same one.
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the folder that the options name cannot be used, or if it is unknown
 * whether the node in the default folder has this member's port
 */
export async function openRunFolder(
  options: MemberConfiguration,
  node: string | undefined,
  log: Log,
): Promise<RunFolder> {
  const { runDir } = options;
  if (runDir === false) return {};
  const port = await ownPortOf(options, node);
  try {
    const folder =
      runDir === undefined
        ? join(privateFolder(membersRunDir()), nameOf(options, node))
        : resolve(folderOf(options, runDir, node));
    if (Buffer.byteLength(folder) > MAX_PATH_BYTES)
      throw new Error(`${folder} is over ${MAX_PATH_BYTES} bytes long`);
    const lacksPort = runDir === undefined && node === undefined;
    const elected = await (lacksPort ? electByPort(folder, port) : electIn(folder));
    if (elected.election.role === 'primary') attempt(() => writeOrigin(elected.folder, options, port));
    return { ...elected, port };
  } catch (error) {
    if (error instanceof CoterieError) throw error;
    const { message } = error as Error;
    if (runDir !== undefined) throw refused(`runDir cannot be used: ${message}`);
    // Many containers have no folder that can be written to.
    log('info', `other processes cannot reach this member, unless "runDir" names a folder: ${message}`);
    return {};
  }
}

/**
 * The name of the usual folder ignores the port of a host's only entry. The first cluster of a host runs there, and
 * each further one in a folder for its port. A process holds the lock of that second folder while it decides, so that
 * two processes with one port never decide differently.
 */
async function electByPort(usual: string, port: number): Promise<Elected> {
  const own = await electIn(join(dirname(usual), digestOf([basename(usual), port])));
  if (own.election.role === 'secondary') return own;
  let first: Elected | undefined;
  try {
    first = await electIn(usual);
    const { election } = first;
    if (election.role === 'secondary' && ((await portOfNodeIn(usual, election)) ?? port) !== port) {
      election.release();
      return own;
    }
  } catch (error) {
    first?.election.release();
    own.election.release();
    throw error;
  }
  own.election.release();
  // This fails if another process uses the folder by now.
  attempt(() => rmdirSync(own.folder));
  return first;
}

async function electIn(folder: string): Promise<Elected> {
  return { folder, election: await electPrimary(folder) };
}

/** Members that share their options need folders of their own. */
export function folderOf(
  { candidates }: MemberConfiguration,
  folder: string,
  node: string | undefined,
): string {
  return candidates.length > 1 ? join(folder, `${node}`) : folder;
}

/** Creates the folder, and throws unless it is private to this user. In /tmp, another user could have made it. */
function privateFolder(folder: string): string {
  makeFolderSync(folder, 0o700);
  const found = lstatSync(folder);
  if (!found.isDirectory() || found.uid !== process.getuid?.() || (found.mode & 0o077) !== 0)
    throw new Error(`${folder} is not a private folder of this user`);
  return folder;
}

function nameOf({ cluster, port, nodes }: MemberConfiguration, node: string | undefined): string {
  const own = nodes.find(({ nodeid }) => `${nodeid}` === node);
  // Containers may share their files, but not their ports.
  const network = attempt(() => readlinkSync('/proc/self/ns/net')) ?? '';
  const identity = [cluster, node, own?.ring0_addr, `${own?.['ring0_port'] ?? port}`, hostname(), network];
  return digestOf(identity);
}
