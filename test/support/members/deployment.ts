import assert from 'node:assert/strict';
import { execFile, type ChildProcess } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { serviceOf, use, type EngineClient, type EngineDefinition } from '@coterie/sdk/define';
import { DaemonFolder } from '../projects/daemon-folder.js';
import { encryption, newKey, writeKey } from '../cluster/keys.js';
import {
  freeTcpPort,
  freeUdpPorts,
  keepFolder,
  killAll,
  launch,
  ROOT,
  temporaryFolder,
  until,
} from '../index.js';

export const HOSTS = ['member', 'daemon'] as const;
export type Host = (typeof HOSTS)[number];
export const NODES = [1, 2, 3];
export const PATIENCE_MS = 60_000;
/** The name that the engine must have. */
export const NAME = 'app';
export const TOKEN = 'token-of-the-test-cluster-1';

/** The pause between two runs of `coterie`, each of which keeps a core busy for half a second. */
const COMMAND_INTERVAL_MS = 2000;
const POLL_INTERVAL_MS = 50;

/** The built checkout whose nodes run: another one shows that a test has failed before. */
const CHECKOUT = process.env['SCENARIO_PROJECT'] ?? ROOT;

const MEMBER_PROGRAM = `
import { createServer } from 'node:http';
import { jwt } from '@coterie/http';
import { join } from '@coterie/member';
import { plugin } from '${NAME}/plugin.js';
const { port, jwtKey, ...options } = JSON.parse(process.argv[2]);
const member = await join({ ...options, engines: [plugin] });
const authenticate = jwtKey && jwt({ secret: jwtKey, issuer: 'login', audience: '${NAME}' });
createServer(member.http({ engines: [plugin], tokens: { full: '${TOKEN}' }, authenticate })).listen(port, '127.0.0.1');`;

export interface StartOptions {
  /** In place of the source that the deployment began with. */
  readonly source?: string;
  /** For Node.js, such as `--max-old-space-size=256`. */
  readonly flags?: readonly string[];
  /** Returns what goes before the command of a node. */
  readonly prefix?: (node: number) => readonly string[];
  /** Admits end users with JWTs of the issuer `login`. A daemon reads the secret from the file. */
  readonly jwt?: { readonly key: string; readonly file: string };
  /** False: a daemon's project does not list the engine. */
  readonly withEngine?: boolean;
  /** Further options of `join`. */
  readonly join?: object;
  /** The folder of an SDK that the engine's package has in its own node_modules. */
  readonly ownSdk?: string;
  /** Further code for a member's program, which has `member` and `plugin`. */
  readonly program?: string;
  /** A daemon's section `quorum`, and further sections. The default selects corosync_votequorum. */
  readonly sections?: string;
  /** A daemon's transport. Only knet, the default, is encrypted. */
  readonly transport?: 'knet' | 'udpu';
  /** The built checkout whose nodes run, in place of this one. */
  readonly checkout?: string;
}

export interface DeploymentOptions extends StartOptions {
  /** The number of nodes, at most 3. */
  readonly size?: number;
  /** The milliseconds that a node may take to start or to stop. */
  readonly patience?: number;
}

export type DeploymentTest = (deployment: Deployment) => Promise<void>;

/** Up to three members or daemons with default settings on this machine, which run one engine and serve it over HTTP. */
export class Deployment {
  /** The definition of the first source, for clients. */
  engine!: EngineDefinition;
  readonly folder = temporaryFolder('coterie-containment-');
  private readonly children = new Map<number, ChildProcess>();
  private readonly projects = new Map<number, string>();
  private readonly clients: EngineClient[] = [];
  private readonly logOffsets = new Map<number, number>();
  private installations = 0;
  private hasFailed = false;

  private constructor(
    readonly host: Host,
    private readonly source: string,
    private readonly ringPorts: readonly number[],
    readonly httpPorts: readonly number[],
    private readonly options: DeploymentOptions,
  ) {}

  /**
   * Runs a test on nodes that are ready. The logs stay if it fails.
   * @param source a module that exports the definition as `plugin`
   */
  static async of(
    host: Host,
    source: string,
    ...rest: [DeploymentTest] | [DeploymentOptions, DeploymentTest]
  ): Promise<void> {
    const [options, test] = rest.length === 1 ? [{}, ...rest] : rest;
    const deployment = await Deployment.create(host, source, options);
    await deployment.run(test).finally(() => deployment.remove());
  }

  /** As {@link of}, with one deployment for the tests of the current suite. Nodes that a test has ended start again. */
  static shared(
    host: Host,
    source: string,
    options: DeploymentOptions = {},
  ): (test: DeploymentTest) => Promise<void> {
    let deployment: Deployment | undefined;
    after(() => deployment?.remove());
    return async (test) => (deployment ??= await Deployment.create(host, source, options)).run(test);
  }

  private static async create(host: Host, source: string, options: DeploymentOptions): Promise<Deployment> {
    const httpPorts = [await freeTcpPort(), await freeTcpPort(), await freeTcpPort()];
    const ringPorts = await freeUdpPorts(options.size ?? NODES.length);
    const deployment = new Deployment(host, source, ringPorts, httpPorts, options);
    const module = join(deployment.install(source, ROOT), 'node_modules', NAME, 'plugin.js');
    deployment.engine = ((await import(pathToFileURL(module).href)) as { plugin: EngineDefinition }).plugin;
    writeKey(deployment.folder, newKey());
    writeFileSync(join(deployment.folder, 'tokens'), TOKEN, { mode: 0o600 });
    return deployment;
  }

  get nodes(): number[] {
    return NODES.slice(0, this.ringPorts.length);
  }

  /** The nodes whose processes run. */
  get running(): number[] {
    return NODES.filter(
      (node) => this.children.get(node)?.exitCode === null && this.process(node).signalCode === null,
    );
  }

  process(node: number): ChildProcess {
    return this.children.get(node)!;
  }

  /** The installed package with the engine of a node. */
  engineFolder(node: number): string {
    return join(this.projects.get(node)!, 'node_modules', NAME);
  }

  runDir(node: number): string {
    return join(this.folder, `run${node}`);
  }

  stateDir(node: number): string {
    return join(this.folder, `state${node}`);
  }

  url(node: number): string {
    return `http://127.0.0.1:${this.httpPorts[node - 1]}`;
  }

  /** What the node has logged during this test, or since {@link skipLogs}. */
  log(node: number): string {
    const [file, offset] = [openSync(this.logFile(node), 'r'), this.logOffsets.get(node) ?? 0];
    const bytes = Buffer.alloc(fstatSync(file).size - offset);
    readSync(file, bytes, { position: offset });
    closeSync(file);
    return bytes.toString();
  }

  skipLogs(): void {
    for (const node of this.children.keys()) this.logOffsets.set(node, statSync(this.logFile(node)).size);
  }

  start(
    node: number,
    {
      source = this.source,
      flags = [],
      prefix = () => [],
      withEngine = true,
      join: more,
      program = '',
      ownSdk,
      jwt,
      sections = 'quorum {\nprovider: corosync_votequorum\n}',
      checkout = this.checkout,
      transport = 'knet',
    }: StartOptions = {},
  ): void {
    const cwd = this.install(source, checkout);
    this.projects.set(node, cwd);
    if (ownSdk !== undefined) {
      const scope = join(cwd, 'node_modules', NAME, 'node_modules/@coterie');
      mkdirSync(scope, { recursive: true });
      symlinkSync(ownSdk, join(scope, 'sdk'));
    }
    if (!withEngine) copyFileSync(join(checkout, 'package.json'), join(cwd, 'package.json'));
    const state = this.stateDir(node);
    mkdirSync(state, { recursive: true, mode: 0o700 });
    const args =
      this.host === 'member'
        ? this.member(node, cwd, program, { ...more, jwtKey: jwt?.key })
        : [
            join(checkout, 'packages/core/bin/coteried.js'),
            ...this.daemon(node, cwd, state, jwt?.file, sections, transport),
          ];
    const log = this.logFile(node);
    this.children.set(node, launch([...prefix(node), process.execPath, ...flags, ...args], { cwd, log }));
  }

  kill(...nodes: readonly number[]): Promise<void> {
    return killAll(nodes.flatMap((node) => this.children.get(node) ?? []));
  }

  async stop(node: number): Promise<void> {
    this.process(node).kill('SIGTERM');
    await this.until(() => !this.running.includes(node), `the end of node ${node}`);
  }

  /** Waits for a condition that is too costly to check every few milliseconds, such as the result of a call. */
  until(condition: () => boolean | Promise<boolean>, what: string | (() => string)): Promise<void> {
    return until(condition, what, this.options.patience ?? PATIENCE_MS, POLL_INTERVAL_MS);
  }

  /** Waits until the node answers for the engine over HTTP. */
  async ready(node: number): Promise<void> {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const migrates = (): Promise<boolean> =>
      fetch(`${this.url(node)}/${NAME}/migrate`, { method: 'POST', body: '[]', headers }).then(
        async (response) => (await response.text(), response.ok),
        () => false,
      );
    const log = (): string => `node ${node}: ${this.log(node).slice(-2000)}`;
    await this.until(async () => !this.running.includes(node) || (await migrates()), log);
    assert.ok(this.running.includes(node), log());
  }

  /** A client on this node's socket. It is closed at the end of the test. */
  client(node: number, timeout = PATIENCE_MS): EngineClient {
    const client = use(
      this.engine,
      { runDir: this.runDir(node), wait: timeout },
      { timeout },
    ) as EngineClient;
    this.clients.push(client);
    return client;
  }

  /** What the command `coterie` prints on this node, in one line. */
  coterie(node: number, ...args: string[]): Promise<string> {
    const command = [
      join(this.checkout, 'packages/cli/bin/coterie.js'),
      ...args,
      '--run-dir',
      this.runDir(node),
    ];
    return new Promise((resolve) =>
      execFile(process.execPath, command, (_, out, err) => resolve((out + err).replaceAll(/\s+/g, ' '))),
    );
  }

  /** Waits until `coterie status` on this node says so. */
  async status(node: number, pattern: RegExp): Promise<void> {
    let shown = '';
    const matches = async (): Promise<boolean> => pattern.test((shown = await this.coterie(node, 'status')));
    await until(matches, () => `${pattern} on node ${node}: ${shown}`, PATIENCE_MS, COMMAND_INTERVAL_MS);
  }

  async run(test: DeploymentTest): Promise<void> {
    this.skipLogs();
    try {
      for (const node of this.nodes) if (!this.running.includes(node)) this.start(node, this.options);
      for (const node of this.nodes) await this.ready(node);
      await test(this);
    } catch (cause) {
      this.hasFailed = true;
      keepFolder(this.folder);
      throw new Error(`${String(cause)}\nThe logs are in ${this.folder}`, { cause });
    } finally {
      await Promise.all(this.clients.splice(0).map((client) => client.close()));
    }
  }

  async remove(): Promise<void> {
    await this.kill(...NODES);
    if (!this.hasFailed) rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  private get checkout(): string {
    return this.options.checkout ?? CHECKOUT;
  }

  private logFile(node: number): string {
    return join(this.folder, `node${node}.log`);
  }

  /** Returns a project with the source as its engine, and the packages of a checkout. */
  private install(source: string, checkout: string): string {
    const place = join(this.folder, `project${this.installations++}`);
    const coterie = { manifest: 1, kind: 'engine', name: NAME, entry: './plugin.js', sdk: '^0.1.0' };
    const json = { name: NAME, version: '1.0.0', type: 'module', files: ['plugin.js'] };
    const folder = join(place, 'source');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'plugin.js'), source);
    writeFileSync(
      join(folder, 'package.json'),
      JSON.stringify({ ...json, coterie: { ...coterie, service: { number: serviceOf(NAME) } } }),
    );
    new DaemonFolder(place, checkout).install(folder);
    return place;
  }

  private member(node: number, cwd: string, program: string, more: object | undefined): string[] {
    const members = Object.fromEntries(
      this.nodes.map((id) => [id, { ring0_addr: '127.0.0.1', ring0_port: this.ringPorts[id - 1] }]),
    );
    const places = { folder: this.stateDir(node), runDir: this.runDir(node), port: this.httpPorts[node - 1] };
    writeFileSync(join(cwd, 'member.mjs'), `${MEMBER_PROGRAM}\n${program}`);
    const key = 'a secret that only this test knows';
    return ['member.mjs', JSON.stringify({ cluster: NAME, key, node, members, ...places, ...more })];
  }

  private daemon(
    node: number,
    cwd: string,
    state: string,
    secretFile: string | undefined,
    more: string,
    transport: string,
  ): string[] {
    const users =
      secretFile === undefined
        ? ''
        : `jwt_secret_file: ${secretFile}\njwt_issuer: login\njwt_audience: ${NAME}\n`;
    const nodes = this.nodes.map(
      (id) => `node {\nnodeid: ${id}\nring0_addr: 127.0.0.1\nring0_port: ${this.ringPorts[id - 1]}\n}`,
    );
    const crypto = transport === 'knet' ? encryption(this.folder).join('\n') : '';
    const sections = [
      `totem {\nversion: 2\ncluster_name: ${NAME}\ntransport: ${transport}\n${crypto}\n}`,
      `nodelist {\n${nodes.join('\n')}\n}`,
      more,
      'logging {\nto_stderr: yes\nto_syslog: no\n}',
      // Three daemons with a real-time priority would starve the test on a small machine.
      'system {\nsched_rr: no\n}',
      `http {\n${users}engines: ${NAME}\nlisten: 127.0.0.1:${this.httpPorts[node - 1]}\ntoken_file: ${join(this.folder, 'tokens')}\n}`,
    ];
    writeFileSync(join(cwd, 'corosync.conf'), sections.join('\n'));
    return [
      ...['-f', '-c', join(cwd, 'corosync.conf'), '--project', cwd, '--node', `${node}`],
      ...['--run-dir', this.runDir(node), '--state-dir', state],
    ];
  }
}
