import { hostname, networkInterfaces } from 'node:os';
import { join as path } from 'node:path';
import { workerData } from 'node:worker_threads';
import { CoterieError } from '@coterie/sdk';
import { configurationOf, type MemberConfiguration } from './configuration.js';
import { ended } from './ended.js';
import { LOCALHOST, freePorts } from './free-ports.js';
import { lacks, localEnginesOf, needsOwnModule } from './local-engines.js';
import { withEnginesOfPlugins } from './local-services.js';
import { attention } from './log.js';
import { Member, type NodeHandle } from './member.js';
import { optionWarnings } from './option-warnings.js';
import type { Host } from './nodelist.js';
import type { DiscoverOptions, JoinOptions } from './options.js';
import { refuseBundle } from './refuse-bundle.js';
import { startInWorker } from './node-in-worker.js';
import { staleCodeCheck } from './stale-code.js';
import { mayRunInTestThread, testThreadWarning } from './test-runner.js';
import type { ThreadData } from './thread.js';

/**
 * Makes this program a member of a cluster, without a daemon. The promise resolves when the member has joined a ring,
 * either alone or with other members. That ring may not have quorum yet. To wait for quorum, await `member.ready` or
 * make a call through a client.
 *
 * @example const member = await join({ cluster: 'shop', members: { 1: 'shop-1', 2: 'shop-2', 3: 'shop-3' }, key });
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if the options are invalid. The message lists all problems.
 * @throws CoterieError COTERIE_E_MEMBER_ENDED if the member ends before it has joined a ring
 */
export function join(options: JoinOptions | DiscoverOptions): Promise<Member> {
  return joinWith(options, { isTest: false });
}

async function joinWith(
  given: JoinOptions | DiscoverOptions,
  setup: Pick<MemberConfiguration, 'isTest' | 'staying'>,
): Promise<Member> {
  const options = Array.isArray(given.engines)
    ? { ...given, engines: withEnginesOfPlugins(given.engines) }
    : given;
  const { signal, log = attention } = options;
  signal?.throwIfAborted();
  if (process.platform === 'win32')
    throw new CoterieError(
      'COTERIE_E_MEMBER_PLATFORM',
      'Coterie does not run on Windows itself: run it in WSL 2, the Windows Subsystem for Linux.',
    );
  refuseBundle();
  if ((workerData as Partial<ThreadData> | null)?.isCoterieMember)
    throw needsOwnModule('the module of an engine');
  const configuration = { ...configurationOf(options, thisHost(), process.cwd()), ...setup };
  // A client that finds no daemon reads this global, and then advises passing it the member.
  Object.defineProperty(globalThis, Symbol.for('@coterie/member/joined'), { value: true });
  for (const warning of optionWarnings(options)) log('warn', warning);
  try {
    return await startMember(configuration, options);
  } catch (error) {
    if (!mayRunInTestThread(error, options)) throw error;
    const inTest = { ...options, thread: 'program' } as const;
    const member = await startMember(
      { ...configuration, localEngines: localEnginesOf(inTest), isTest: true },
      inTest,
    );
    log('warn', testThreadWarning(error));
    return member;
  }
}

async function startMember(
  configuration: MemberConfiguration,
  options: JoinOptions | DiscoverOptions,
): Promise<Member> {
  const { thread = 'worker', signal, log = attention } = options;
  // A program with a thread for its member does not load the executive a second time.
  const start = thread === 'worker' ? startInWorker : await importStartInProgram();
  signal?.throwIfAborted();
  const checkCode = staleCodeCheck(configuration, options.engines ?? [], log);
  return new Promise((resolve, reject) => {
    const node = start(configuration, log, () => {
      signal?.removeEventListener('abort', abort);
      resolve(member);
    });
    const { staying } = configuration;
    if (staying !== undefined) countLeave(node, staying);
    const member = new Member(node, (name) => lacks(options, name), checkCode);
    const abort = (): void => {
      node.leave('the join was aborted');
      reject(signal?.reason as Error);
    };
    signal?.addEventListener('abort', abort, { once: true });
    void node.left.then((reason) => reject(reason ?? ended('it has left before it was on a ring')));
  });
}

function countLeave(node: NodeHandle, staying: Int32Array): void {
  const leave = node.leave.bind(node);
  node.leave = (reason) => {
    node.leave = leave;
    Atomics.sub(staying, 0, 1);
    leave(reason);
  };
}

/** By a computed name, so that a bundler does not stumble over the executive before `refuseBundle` can explain. */
async function importStartInProgram(): Promise<typeof startInWorker> {
  const file = new URL('seat-here.js', import.meta.url).href;
  return ((await import(file)) as typeof import('./seat-here.js')).startInProgram;
}

function thisHost(): Host {
  const interfaces = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return { name: hostname(), addresses: interfaces.map(({ address }) => address) };
}

/** Several members in one process, for the tests of a program. They are on one ring when this resolves. */
join.local = async (count: number, options: Partial<JoinOptions> = {}): Promise<readonly Member[]> => {
  const ports = await freePorts(count);
  const places = ports.map((port, i) => [i + 1, { ring0_addr: LOCALHOST, ring0_port: port }] as const);
  const members = Object.fromEntries(places);
  const { history, folder = false } = options;
  // With an explicit `thread: 'program'`, actions also run inside the node in production, so this is no test setup.
  const isTest = options.thread !== 'program';
  const staying = new Int32Array(new SharedArrayBuffer(4)).fill(count);
  const defaults = { cluster: 'local', thread: 'program', key: false, runDir: false } as const;
  return Promise.all(
    places.map(([node]) => {
      const own = history === undefined ? {} : { history: path(history, `${node}`) };
      return joinWith({ ...defaults, ...options, ...own, folder, members, node }, { isTest, staying });
    }),
  );
};
