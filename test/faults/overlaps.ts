import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CONF } from './node.js';
import type { Site } from './site.js';

/** Appends a record every 20 ms until SIGKILL. All nodes share the file, so its order is that of real time. */
const RECORDER = `trap '' TERM; exec 9<> <(:)
while :; do echo "\${HOSTNAME#node} $$ $COTERIE_LOCK_FENCE" >>"$1"; read -rt 0.02 -u 9; done`;

/** Consecutive records of one process. */
export interface Run {
  readonly node: number;
  readonly pid: number;
  readonly fence: bigint;
  records: number;
}

export function runsOf(site: Site): Run[] {
  const runs: Run[] = [];
  const text = readFileSync(join(site.folder, 'records'), { encoding: 'utf8', flag: 'a+' });
  for (const [, node, pid, fence] of text.matchAll(/^(\d+) (\d+) (\d+)\n/gm)) {
    const last = runs.at(-1);
    if (last?.node === Number(node) && last.pid === Number(pid)) last.records++;
    else runs.push({ node: Number(node), pid: Number(pid), fence: BigInt(fence!), records: 1 });
  }
  return runs;
}

/** The checker: finds the records that were written after one of a successor. */
export function overlaps(site: Site): Run[] {
  return runsOf(site).filter(({ fence }, i, all) => i > 0 && fence <= all[i - 1]!.fence);
}

/** Adds the program `web` with these lines to the files of all nodes. */
export function configure(site: Site, ...lines: readonly string[]): void {
  const section = `sam {\nprocess {\nname: web\n${lines.join('\n')}\n}\n}\n`;
  for (const { machine } of site.nodes) machine.edit(CONF, (text) => `${text}\n${section}`);
}

/** Returns the node on which the recorder runs first. */
export async function bootRecorder(site: Site, ids: readonly number[] = site.ids): Promise<number> {
  writeFileSync(join(site.folder, 'recorder'), RECORDER);
  const command = `setsid -f bash ${site.folder}/recorder ${site.folder}/records`;
  configure(site, `command: ${command}`, 'singleton: yes', 'kill_timeout: 2000');
  await site.boot(ids);
  return await successorOf(site, 0);
}

export async function successorOf(site: Site, node: number): Promise<number> {
  await site.until(`a successor of node ${node}`, () => {
    assert.deepEqual(overlaps(site), []);
    const last = runsOf(site).at(-1);
    return last !== undefined && last.node !== node && last.records >= 10 ? undefined : 'there is none';
  });
  return runsOf(site).at(-1)!.node;
}
