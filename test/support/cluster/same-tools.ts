import assert from 'node:assert/strict';
import { untilNone } from '../index.js';
import type { ClusterNode } from './nodes.js';
import { runBeside, type Outcome, type Twins } from './twins.js';

const PATIENCE = 20_000;

/** Keys of corosync that coteried does not have. docs/reference/corosync.md gives the reasons. */
const missing = startsWith(
  'resources\\.(system\\.|watchdog_timeout)',
  'runtime\\.services\\.(mon|wd|pload)\\.',
  'internal_configuration\\.service\\.[467]\\.',
  'stats\\.ipcs\\.service\\d+\\.[^.]+\\.C\\.(queued|sent|send_retries|recv_retries) ',
  'stats\\.srp\\.(avg_|continuous_sendmsg_failures)',
  // corosync has such a key for each time when the machine delayed the daemon.
  'stats\\.schedmiss\\.',
);
/** Keys that only coteried has: those of its plugins, of the links of udp, and of more services and counters. */
const additional = startsWith(
  'runtime\\.config\\.totem\\.(accelerated_window|failure_timeout|interface\\.\\d\\.mcastport) ',
  'runtime\\.(archive|daemon|peers|plugins|links|memory|ring|settings|state)\\.',
  'runtime\\.force_state ',
  'runtime\\.services\\.(admin|checkpoints|cluster-map|confdb|history|locks|reload|sam|store)\\.',
  'internal_configuration\\.service\\.(65|70|71|72|74|75|80|81|82)\\.',
  'stats\\.(admin|cfg|checkpoints|cluster-map|cmap|confdb|cpg|history|http|iba|locks|members|metrics|qb|quorum|reload|sam|store|udp|votequorum|service|transport)\\.',
  'stats\\.srp\\.rx_dropped\\.',
  'stats\\.knet\\.(failures|restarts|slow_handlers)',
);
/** Counters and times, whose values depend on the moment. The state of a knet link does not. */
const counted =
  /^(?!stats\.knet\.node\d+\.link\d\.(?:connected|enabled|mtu) )((?:stats\.|runtime\.services\.[^ ]+\.[rt]x )[^=]*)=.*$/gm;

/** Returns an output without the parts that always differ between the two clusters. */
export function comparable(
  cluster: { readonly nodes: readonly Pick<ClusterNode, 'id' | 'client'>[]; readonly folder: string },
  text: string,
): string {
  // The process ids of the traffic clients vary. They are small, so the value of a key may have one by chance.
  for (const { id, client } of cluster.nodes) {
    const pid = client.self.split(':')[1]!;
    text = text.replace(new RegExp(`(?<![\\w.])${pid}(?!\\d)(?<!\\) = .*)`, 'g'), `P${id}`);
  }
  return (
    text
      // corosync-cpgtool pads the process ids, whose numbers of digits may differ.
      .replace(/\t +(P\d\t)/g, '\t$1')
      .replace(/^(Date: +).*/gm, '$1now')
      // The sequence counts the rings since the first start.
      .replace(/^(Ring ID: +\d+\.)[0-9a-f]+/gm, '$1S')
      // Each daemon has its own folder.
      .replaceAll(cluster.folder, 'FOLDER')
      // corosync names a connection by its address in memory, and coteried by its number. The process id before it is that of a
      // traffic client, or else that of the tool itself.
      .replace(/^(stats\.ipcs\.service\d+\.)(P\d|\d+)\.0x[0-9a-f]+/gm, (_, prefix, pid: string) =>
        /^P/.test(pid) ? `${prefix}${pid}.C` : `${prefix}TOOL.C`,
      )
      .replace(counted, '$1')
  );
}

/** Leaves out the keys that only one of both daemons has. */
export const known = (text: string): string =>
  text
    .split('\n')
    .filter((row) => !missing.test(row) && !additional.test(row))
    .join('\n');

export interface Comparison {
  readonly node?: number;
  /** The standard input of the tool. */
  readonly input?: string;
  /** Selects the part of the output to compare. */
  readonly see?: (text: string) => string;
  /** The expected exit code; any if undefined. */
  readonly code?: number;
}

/** Checks that tools of corosync do and write the same on both clusters. */
export class SameTools {
  constructor(private readonly twins: Twins) {}

  /** Runs a command on the same node of both clusters, and returns the output. */
  async same(
    command: string,
    { node = 1, input = '', see = (text) => text, code }: Comparison = {},
  ): Promise<string> {
    const [theirs, ours] = await this.twins.each(async (cluster) => {
      const outcome = await runBeside(cluster, node, command.split(' '), input);
      return seen(outcome, (text) => see(comparable(cluster, text)));
    });
    assert.deepEqual(ours, theirs, command);
    if (code !== undefined) assert.equal(theirs.code, code, `${command}: ${theirs.stderr.join()}`);
    return theirs.stdout.join('\n');
  }

  /** Like {@link same}, for commands that change nothing. It repeats them, because one cluster may learn of a change later. */
  async shows(command: string, comparison?: Comparison): Promise<string> {
    let text = '';
    await untilNone(
      async () => {
        try {
          text = await this.same(command, comparison);
          return undefined;
        } catch (error) {
          return (error as Error).message;
        }
      },
      command,
      PATIENCE,
    );
    return text;
  }
}

/** Divides the output into lines, so that a failure shows the different ones. */
function seen({ code, stdout, stderr }: Outcome, see: (text: string) => string) {
  return { code, stdout: see(stdout).split('\n'), stderr: see(stderr).split('\n') };
}

/** Matches rows that start with one of these patterns. */
function startsWith(...patterns: string[]): RegExp {
  return new RegExp(`^(${patterns.join('|')})`);
}
