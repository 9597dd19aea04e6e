import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { Flags, machineService, runningCluster } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { defaultStateDir } from '@coterie/sdk/client';
import { HISTORY_FOLDER, historyFiles, readHistory, type NodeHistory } from '@coterie/sdk/history';
import { decodeText } from '@coterie/sdk/host';

/** The largest file that is read, in bytes. A daemon begins a new one after a sixteenth of this. */
const MAX_BYTES = 16 * 1024 * 1024;
/** The default state folder of root's daemon. */
const SYSTEM = '/var/lib/coterie';

/** The flag of commands that read the history of this machine's node, whether or not its daemon runs. */
export const stateDir = Flags.string({
  summary:
    "State folder of the node; default: the folder of this project's development cluster, or else the folder of this machine's daemon, such as /var/lib/coterie",
  helpValue: 'FOLDER',
});

/** The state folders of the nodes on this machine: the one that is meant, and the others of a development cluster. */
export async function stateFolders(given?: string, node = 1): Promise<readonly [string, ...string[]]> {
  if (given !== undefined) return [resolve(given)];
  const cluster = runningCluster(process.cwd());
  if (cluster !== undefined) {
    const folder = (id: number) => join(dirname(cluster.configuration), `node-${id}`, 'state');
    const others = cluster.nodes.filter(({ nodeId }) => nodeId !== node);
    return [folder(node), ...others.map(({ nodeId }) => folder(nodeId))];
  }
  const own = defaultStateDir();
  if (own !== SYSTEM && existsSync(join(own, HISTORY_FOLDER))) return [own];
  // In corosync's place the service has another folder, and this one may have the history of the package's sample.
  return [machineService()?.stateDir ?? SYSTEM];
}

/**
 * Reads the history in a state folder, in a copy of its folder `history`, or in a single file.
 * @throws CoterieError COTERIE_E_USAGE if there is none
 */
export async function historyAt(path: string): Promise<NodeHistory> {
  const history = readHistory((await historyFilesAt(path)).map(read).join('\n'));
  if (history !== undefined) return history;
  throw new CoterieError('COTERIE_E_USAGE', `${path} has no history of a node`);
}

/** The files of the history at a path, the oldest first. @throws CoterieError COTERIE_E_USAGE */
export async function historyFilesAt(path: string): Promise<string[]> {
  try {
    if (!statSync(path).isDirectory()) return [path];
    const inner = join(path, HISTORY_FOLDER);
    const folder = existsSync(inner) ? inner : path;
    return historyFiles(readdirSync(folder)).map((number) => join(folder, `${number}.jsonl`));
  } catch (cause) {
    throw unreadable(path, cause);
  }
}

function read(file: string): string {
  try {
    const status = statSync(file);
    if (!status.isFile()) throw new Error('it is not a file');
    if (status.size > MAX_BYTES) throw new Error(`it has more than ${MAX_BYTES} bytes`);
    return decodeText(readFileSync(file));
  } catch (cause) {
    throw unreadable(file, cause);
  }
}

function unreadable(path: string, cause: unknown): CoterieError {
  return new CoterieError(
    'COTERIE_E_USAGE',
    `cannot read the history ${path}: ${(cause as Error).message}. Does the user of this command have the permissions of the daemon?`,
    { cause },
  );
}
