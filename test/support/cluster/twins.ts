import { spawn } from 'node:child_process';
import { Cluster, type ClusterPlan } from './cluster.js';
import { Hosts } from './hosts.js';

const PATIENCE = 30_000;

/** The result of a program. */
export interface Outcome {
  /** The exit status, which is negative if a signal ended the program. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Two clusters of three nodes with the same configuration on separate networks: one of corosync, and one of coteried. */
export class Twins {
  private constructor(
    readonly corosync: Cluster,
    readonly coteried: Cluster,
  ) {}

  static async start(more: Omit<Partial<ClusterPlan>, 'nodes'> = {}): Promise<Twins> {
    const of = async (kind: 'corosync' | 'coteried'): Promise<Cluster> => {
      const hosts = await Hosts.create([1, 2, 3], more.wiring);
      const nodes = [kind, kind, kind];
      return Cluster.create({ transport: 'udpu', token: 1000, nodes, library: 'libcpg', ...more }, hosts);
    };
    const twins = new Twins(await of('corosync'), await of('coteried'));
    try {
      await twins.each((cluster) => cluster.start(1, 2, 3));
      await twins.agree();
    } catch (error) {
      await twins.dispose();
      throw error;
    }
    return twins;
  }

  async agree(...ids: number[]): Promise<void> {
    await this.each((cluster) => cluster.agree(ids.length > 0 ? ids : [1, 2, 3], PATIENCE));
  }

  /** Does the same with both clusters. Returns the results for corosync and for coteried. */
  async each<T>(act: (cluster: Cluster) => Promise<T>): Promise<[T, T]> {
    return Promise.all([act(this.corosync), act(this.coteried)]);
  }

  async dispose(): Promise<void> {
    await this.each((cluster) => cluster.dispose(false));
  }
}

/**
 * Runs a program so that it reaches the daemon of a node.
 *
 * @param input its standard input
 */
export function runBeside(
  cluster: Cluster,
  node: number,
  command: readonly string[],
  input = '',
): Promise<Outcome> {
  const [file, ...args] = cluster.node(node).beside(...command);
  const child = spawn(file, args, { timeout: PATIENCE });
  child.stdin.on('error', () => undefined).end(input);
  const text = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (chunk: Buffer) => (text[name] += chunk.toString('latin1')));
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve({ code: code ?? -1, ...text }));
  });
}

export interface Following {
  /** The output so far. */
  readonly text: string;
  /** Writes this to the program's standard input, or stops the program. */
  end(input?: string): Promise<void>;
}

/** Starts a program that runs with the daemon of a node until the test ends it. */
export function following(cluster: Cluster, node: number, command: readonly string[]): Following {
  const [file, ...args] = cluster.node(node).beside(...command);
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  let text = '';
  child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')));
  child.stdin.on('error', () => undefined);
  return {
    get text() {
      return text;
    },
    end(input) {
      if (input === undefined) child.kill();
      else child.stdin.end(input);
      return ended;
    },
  };
}
