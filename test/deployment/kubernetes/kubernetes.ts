import { execFile, type ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { childrenOf, file, killAll, launch, program, root, type Need, until } from '@coterie/test-support';
import { memoryFolder } from '@coterie/test-support/projects/memory';
import { Cgroups, cgroupV1 } from './cgroups.js';
import { CNI_PLUGINS } from './settings.js';

/** `.ci/install all` puts the programs there that Debian does not have. */
const PROGRAMS = '/opt/coterie-kubernetes/bin';
/** Each is good for one claim. */
const VOLUMES = 20;
/** Milliseconds for a command, such as several rollouts. */
const TIMEOUT = 600_000;

export const KUBERNETES_NEEDS: readonly Need[] = [
  ...[root, cgroupV1, file(CNI_PLUGINS), file(join(PROGRAMS, 'kubelet'))],
  ...['catatonit', 'conntrack', 'containerd', 'etcd', 'ip', 'iptables', 'openssl', 'runc'].map(program),
  ...['nsenter', 'setpriv', 'unshare'].map(program),
];

/** A real Kubernetes of one node, in namespaces and cgroups of its own. It ends with this process. */
export class Kubernetes {
  readonly folder = memoryFolder('coterie-kubernetes-');
  readonly env: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: `${PROGRAMS}${delimiter}${process.env['PATH']}`,
    KUBECONFIG: join(this.folder, 'kubeconfig'),
    KUBECACHEDIR: join(this.folder, 'cache'),
  };
  private readonly cgroups = new Cgroups();
  private readonly log = join(this.folder, 'node.log');
  private readonly node: ChildProcess;

  constructor() {
    const namespaces = [
      '--cgroup',
      '--ipc',
      '--mount',
      '--net',
      '--pid',
      '--uts',
      '--mount-proc',
      '--kill-child',
    ];
    // As process 1, catatonit reaps what containerd leaves behind.
    const main = ['catatonit', '--', process.execPath, join(import.meta.dirname, 'node-main.js')];
    const command = this.cgroups.around('unshare', ...namespaces, ...main);
    this.node = launch(command, { cwd: this.folder, env: this.env, log: this.log });
  }

  /** Waits until it can run pods with volumes. */
  async ready(): Promise<void> {
    const said = (): string => readFileSync(this.log, 'utf8');
    await until(() => /^started$/m.test(said()) || this.node.exitCode !== null, said, TIMEOUT, 200);
    if (this.node.exitCode !== null) throw new Error(`Kubernetes does not start:\n${said()}`);
    await this.apply(...Array.from({ length: VOLUMES }, (_, i) => this.volume(`volume-${i}`)));
    await this.type('kubectl wait --timeout 3m --for create node/node serviceaccount/default');
    await this.type('kubectl wait --timeout 3m --for condition=Ready node/node');
  }

  /** Returns the command that runs `command` on the node, in this folder. */
  within(cwd: string, ...command: readonly string[]): [string, ...string[]] {
    const [first] = childrenOf(this.node.pid!, 'catatonit');
    return ['nsenter', `--target=${first}`, '--mount', '--net', '--pid', `--wdns=${cwd}`, ...command];
  }

  /** Runs commands in bash on the node, and returns their output. @throws Error if one fails */
  async type(commands: string, cwd: string = this.folder, input = ''): Promise<string> {
    const [name, ...args] = this.within(cwd, 'bash', '-e', '-o', 'pipefail', '-c', commands);
    const running = promisify(execFile)(name, args, { env: this.env, timeout: TIMEOUT, maxBuffer: 1 << 26 });
    running.child.stdin!.on('error', () => undefined).end(input);
    const { stdout } = await running.catch((cause: { stdout: string; stderr: string }) => {
      throw new Error(`${commands}\nhas failed:\n${cause.stdout}${cause.stderr}`, { cause });
    });
    return stdout;
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.type(
      'kubectl apply -f -',
      this.folder,
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
  }

  /** Takes the place of a registry. */
  async load(archive: string): Promise<void> {
    await this.type('ctr --namespace k8s.io images import "$(cat)"', this.folder, archive);
  }

  /** The pods and the ends of their logs, for the report of a failure. */
  describePods(): Promise<string> {
    return this.type('kubectl get pods -o wide; kubectl logs --prefix --tail 30 -l app || true');
  }

  async stop(): Promise<void> {
    await killAll([this.node]);
    await this.cgroups.remove();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private volume(name: string): object {
    const path = join(this.folder, name);
    mkdirSync(path);
    const here = { key: 'kubernetes.io/hostname', operator: 'In', values: ['node'] };
    return {
      ...{ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name } },
      spec: {
        ...{ accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, local: { path } },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [here] }] } },
      },
    };
  }
}
