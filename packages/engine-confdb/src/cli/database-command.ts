import { DaemonCommand, Flags, checkLength } from '@coterie/cli-kit';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { NEEDS_PROVIDER } from '../answers.js';
import { ConfdbClient } from '../client.js';

const MAX_KEY = 255;
const maps = ['icmap', 'stats', 'cluster'] as const;

/** Why the database refuses a request, by CS_ERR. */
const reasons: ReadonlyMap<number, string> = new Map([
  [
    CsError.ACCESS,
    'it is read-only, or this user has read-only access (readers section of corosync.conf), or a call hook refuses it',
  ],
  [CsError.NAME_TOO_LONG, 'this is not a valid key: a key has 3 to 255 characters of A-Z a-z 0-9 . _ - / :'],
  [CsError.INVALID_PARAM, 'the value does not fit: strings and binaries have at most 16,384 bytes'],
  [
    CsError.TRY_AGAIN,
    'the node is not quorate, waits for absent nodes, or its ring is changing: see "coterie status"',
  ],
  [
    CsError.TIMEOUT,
    'the ring fell apart, so the change may or may not last: read the key when the node is ready',
  ],
  [CsError.NO_SPACE, 'the cluster map is full (4 MiB)'],
  [
    CsError.NOT_SUPPORTED,
    'statistics can only be cleared: set stats.clear.totem, .ipc, .knet, .schedmiss or .all',
  ],
]);

/** A command that reads or writes the database. */
export abstract class DatabaseCommand extends DaemonCommand {
  static override baseFlags = {
    ...DaemonCommand.baseFlags,
    map: Flags.option({
      summary:
        'Part of the database: icmap (everything except the statistics), stats (the statistics), or cluster (the keys that all nodes share)',
      options: maps,
      default: 'icmap' as const,
    })(),
  };

  /** Whether the command reads only once, so that it can time out on a daemon that hangs. */
  protected readonly onlyReads: boolean = false;

  /** Whether the command shows this node's copy of the cluster map even without quorum. */
  protected readonly acceptsStale: boolean = false;

  protected async open(
    flags: { 'run-dir'?: string | undefined; node?: number | undefined; map: (typeof maps)[number] },
    key: string,
    signal?: AbortSignal,
  ): Promise<ConfdbClient> {
    checkLength('the key', key, MAX_KEY);
    // The map with the key, unless the user has chosen another one.
    const map = flags.map === 'icmap' && key.startsWith('stats.') ? 'stats' : flags.map;
    const runDir = this.runDir(flags);
    if (this.onlyReads) this.exitIfHung(runDir);
    return ConfdbClient.connect({ runDir, map, stale: this.acceptsStale, ...(signal ? { signal } : {}) });
  }

  /** Tells a person that the other nodes have not seen a change. Scripts get no output, as from corosync-cmapctl. */
  protected noteIfLocal(key: string): void {
    // The quorum engine passes some of its keys on to the other nodes, and statistics cannot be shared.
    if (!process.stdout.isTTY || /^(cluster|quorum|stats)\./.test(key)) return;
    this.log(`${key} has changed only on this node. All nodes share the keys that begin with "cluster.".`);
  }
}

/** Waits for the answer of the database. @throws CoterieError COTERIE_E_DB_REFUSED, COTERIE_E_DB_MISSING */
export async function explainRefusal<T>(key: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
    if (error.csError === CsError.NOT_EXIST) throw missing(key);
    const isShared = error.csError === CsError.NOT_SUPPORTED && key.startsWith('cluster.');
    const reason = isShared ? NEEDS_PROVIDER : reasons.get(error.csError);
    if (reason === undefined) throw error;
    throw new CoterieError('COTERIE_E_DB_REFUSED', `${key}: ${reason}`, { cause: error });
  }
}

export function missing(key: string): CoterieError {
  return new CoterieError('COTERIE_E_DB_MISSING', `there is no key ${key}`);
}
