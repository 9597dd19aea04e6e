import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { now } from '@coterie/test-support';
import { newKey } from '@coterie/test-support/cluster/keys';
import type { Node } from '../node.js';
import type { Site } from '../site.js';
import type { Answer, Facts } from './grade.js';
import type { Fault, Plan } from './plan.js';

/** Milliseconds between the first ring and the first fault, and between the last event and the question. */
const CALM = 4000;
const SETTLE = 14_000;
const KEY = '/etc/corosync/authkey';

export interface Outcome extends Facts {
  /** What `coterie why` says by itself. */
  readonly first: Answer | undefined;
  /** What it says with copies of the histories that it has missed, which it asks for. */
  readonly last: Answer | undefined;
}

/** Boots the site, causes the faults, and asks. Leaves the histories in `folder`, as `node-1.jsonl` and so on. */
export async function play(
  site: Site,
  plan: Plan,
  folder: string,
  settle: () => Promise<void> = () => delay(SETTLE),
): Promise<Outcome> {
  const boot = Math.round(performance.timeOrigin + performance.now());
  const launch = (node: Node): void => node.start({ env: clockOf(plan, node, boot) });
  await Promise.all(site.nodes.map((node) => start(site, node, launch)));
  await site.formed();
  await delay(CALM);
  const asked = site.node(plan.asked);
  const state = () =>
    site.nodes.map(({ clients, client }) => `${clients.length} ${client.quorum?.ring}`).join();
  const before = state();
  const spans = await Promise.all(plan.faults.map((fault) => suffer(site, fault, launch)));
  await settle();
  const lasted = spans.map(({ from, to = now() }) => to - from);
  const changed = state() !== before;
  const first = await ask(asked);
  const copies = await copyHistories(site, folder);
  const missed = (first?.missing ?? []).flatMap(({ node }) => copies.get(node) ?? []);
  const last = missed.length > 0 ? await ask(asked, ...missed) : first;
  return { changed, lasted, first, last };
}

type Launch = (node: Node) => void;

/** The environment that skews the wall clock of a daemon. Namespaces cannot: they all share it. */
function clockOf({ clocks }: Plan, { id }: Node, boot: number): Record<string, string> {
  const skew = clocks.find(({ node }) => node === id);
  if (skew === undefined) return {};
  const code = `const { now } = Date; Date.now = () => now() + ${skew.offset} + (now() > ${boot + skew.after} ? ${skew.step} : 0);`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` };
}

async function suffer(site: Site, fault: Fault, launch: Launch): Promise<{ from: number; to?: number }> {
  await delay(fault.after);
  const repair = await strike(site, fault, launch);
  const from = now();
  await delay(fault.repaired ? fault.duration : Math.max(0, fault.duration - SETTLE));
  if (!fault.repaired) return { from };
  const to = now();
  await repair();
  return { from, to };
}

/** Returns the repair. */
async function strike(
  site: Site,
  { kind, node: id, peer, share }: Fault,
  launch: Launch,
): Promise<() => Promise<unknown>> {
  const node = site.node(id);
  switch (kind) {
    case 'kill':
    case 'stop':
      await node[kind]();
      return () => start(site, node, launch);
    case 'power':
      node.signal('SIGSTOP');
      for (const child of childrenOf(node.pid)) process.kill(child, 'SIGKILL');
      await node.kill();
      return () => start(site, node, launch);
    case 'pause':
      node.signal('SIGSTOP');
      return async () => node.signal('SIGCONT');
    case 'cable':
      await site.hosts.cable(id, 0).cut();
      return () => site.hosts.cable(id, 0).join();
    case 'firewall':
      return drop(node, ['INPUT', '-i', 'eth0'], ['OUTPUT', '-o', 'eth0']);
    case 'one-way':
      return drop(site.node(peer!), ['INPUT', '-s', site.hosts.address(id)]);
    case 'loss':
      return drop(node, `INPUT -i eth0 -m statistic --mode random --probability ${share}`.split(' '));
    case 'key':
      await node.machine.must('cp', KEY, `${KEY}.right`);
      await node.stop();
      node.machine.write(KEY, newKey(), 0o400);
      await start(site, node, launch);
      return async () => {
        await node.stop();
        await node.machine.must('cp', `${KEY}.right`, KEY);
        await start(site, node, launch);
      };
  }
}

function childrenOf(pid: number): number[] {
  const listed = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return listed.split(' ').filter(Boolean).map(Number);
}

async function start(site: Site, node: Node, launch: Launch): Promise<void> {
  launch(node);
  await site.until(`the start of node ${node.id}`, () => {
    // On a busy machine, the program may give up before the daemon is ready.
    if (node.client.over !== undefined) node.startClient();
    return node.client.quorum && node.client.view ? undefined : 'it has no ring';
  });
}

async function drop(
  { machine }: Node,
  ...rules: readonly (readonly string[])[]
): Promise<() => Promise<void>> {
  const change = async (how: string): Promise<void> => {
    for (const rule of rules) await machine.must('iptables', '-w', how, ...rule, '-j', 'DROP');
  };
  await change('-A');
  return () => change('-D');
}

type Printed = Answer & { readonly missing: readonly { readonly node: number }[] };

async function ask(node: Node, ...copies: readonly string[]): Promise<Printed | undefined> {
  const { code, output } = await node.coterie('why', '--json', ...copies);
  return code === 0
    ? (JSON.parse(output.slice(output.indexOf('{'), output.lastIndexOf('}') + 1)) as Printed)
    : undefined;
}

async function copyHistories(site: Site, folder: string): Promise<Map<number, string>> {
  mkdirSync(folder, { recursive: true });
  const copies = new Map<number, string>();
  for (const { id, machine } of site.nodes.filter(({ kind }) => kind !== 'corosync')) {
    copies.set(id, join(folder, `node-${id}.jsonl`));
    writeFileSync(copies.get(id)!, await machine.must('sh', '-c', 'cat /var/lib/*/history/*.jsonl'));
  }
  return copies;
}
