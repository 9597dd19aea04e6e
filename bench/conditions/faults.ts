import { setTimeout as sleep } from 'node:timers/promises';
import { ip } from '@coterie/test-support';
import type { Site } from './site.js';

/** Makes a node sick until `end`, a time of `performance.now()`. */
export type Fault = (site: Site, node: number, end: number) => Promise<void>;

async function iptables({ network }: Site, node: number, ...rule: string[]): Promise<void> {
  await ip(
    'netns',
    'exec',
    network.hosts.namespace(node),
    'iptables',
    '-w',
    '-A',
    'INPUT',
    '-i',
    network.device,
    ...rule,
  );
}

function dropShare(percent: number): string[] {
  return ['-m', 'statistic', '--mode', 'random', '--probability', `${percent / 100}`, '-j', 'DROP'];
}

/** Makes every node lose this share of the packets that it receives. */
export async function loseEverywhere(site: Site, percent: number): Promise<void> {
  await Promise.all(site.network.nodes.map((node) => iptables(site, node, ...dropShare(percent))));
}

/** The receivers drop the packets, so that the sender gets no error. */
export function lossy(percent: number): Fault {
  const drop = dropShare(percent);
  return async (site, node) => {
    const { network } = site;
    const sourceAt = (each: number): string[] => (each === node ? [] : ['-s', network.address(node)]);
    await Promise.all(network.nodes.map((each) => iptables(site, each, ...sourceAt(each), ...drop)));
  };
}

export const deaf: Fault = (site, node) => iptables(site, node, '-j', 'DROP');

export function paused(seconds: number, period: number): Fault {
  return (site, node, end) =>
    repeat(seconds, period, end, (isSick) => site.children[node - 1]!.kill(isSick ? 'SIGSTOP' : 'SIGCONT'));
}

export function cutOff(seconds: number, period: number): Fault {
  return ({ network: { hosts } }, node, end) =>
    repeat(seconds, period, end, (isSick) =>
      ip('-n', hosts.switches, 'link', 'set', hosts.port(node, 0), isSick ? 'down' : 'up'),
    );
}

async function repeat(
  seconds: number,
  period: number,
  end: number,
  set: (isSick: boolean) => unknown,
): Promise<void> {
  const until = (at: number): Promise<void> => sleep(Math.max(0, Math.min(at, end) - performance.now()));
  for (let at = performance.now(); at < end; at += 1000 * period) {
    await until(at);
    await set(true);
    await until(at + 1000 * seconds);
    await set(false);
  }
}
