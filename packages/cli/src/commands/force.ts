import { setTimeout as sleep } from 'node:timers/promises';
import { DaemonCommand, Flags, NOT_QUORATE, printable } from '@coterie/cli-kit';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { readRing } from '@coterie/engine-quorum/internal';
import { value } from '@coterie/sdk';
import { explainRefusal } from '@coterie/engine-confdb/internal';
import { confirmed } from '../confirmed.js';

const FORCE = 'runtime.force_state';
const WAITING = 'runtime.state.waiting';
const EFFECT = 'runtime.state.force';
const CODE = 'runtime.state.code';
const TIMEOUT_MS = 10_000;
const POLL_MS = 50;

export default class Force extends DaemonCommand {
  static override summary =
    'Give up data that is permanently lost or in conflict, so that replicated state is writable again';
  static override description =
    'The command first reports which data it would discard, and on a terminal it asks for confirmation. If the ring is waiting for absent nodes, it continues with the most recent state that its members hold, so make sure that the absent nodes are really down. If this node and other nodes have accepted conflicting writes, this node keeps its own state as a backup and adopts their state. The exit code is 2 if the ring has no quorum or is still waiting.';
  static override flags = {
    yes: Flags.boolean({ char: 'y', description: 'Do not ask for confirmation' }),
    'dry-run': Flags.boolean({ description: 'Only report which data would be discarded' }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(Force);
    const runDir = this.runDir(flags);
    const { quorate, votes, members } = await readRing(runDir);
    await using database = await ConfdbClient.connect({ runDir });
    const absent = (await listedNodes(database)).filter((node) => !members.includes(node));
    const read = async (key: string): Promise<string> => String((await database.get(key))?.value ?? '');
    if (!quorate && (await read(`runtime.ring.quarantined.${members[0]}`)) !== '' && members.length === 1)
      return this.refuse(
        'This node is quarantined, and the others are working. Repair it: see "coterie status".',
      );
    if (!quorate) return this.refuse(`This ring has no quorum. ${howToGetQuorum(absent, votes?.total ?? 0)}`);
    const before = await read(WAITING);
    const effect = await read(EFFECT);
    const code = await read(CODE);
    if (before === '') {
      this.log('No replicated state is blocked on this node: nothing was changed.');
      return this.adviseRemoval(absent);
    }
    if (code === '' || effect === '')
      return this.refuse(`A force does not help here, so nothing was changed: ${printable(before)}.`);
    for (const line of effect.split('\n')) this.log(`The engine ${printable(line)}.`);
    if (flags['dry-run']) return this.log('Nothing was changed.');
    if (!flags.yes && !(await confirmed())) return this.refuse('Nothing was changed.');
    if ((await read(EFFECT)) !== effect)
      return this.refuse('The cluster has changed meanwhile, so nothing was given up.');
    await explainRefusal(FORCE, database.set(FORCE, value.string('yes')));
    const deadline = performance.now() + TIMEOUT_MS;
    for (let now = before; now !== ''; now = await read(WAITING)) {
      if (performance.now() > deadline) return this.refuse(`The state is not ready yet: ${printable(now)}.`);
      await sleep(POLL_MS);
    }
    if (code === 'conflict')
      this.log('This node has the state of the others. "coterie status" names the backup of its own.');
    else {
      this.log('The ring accepts writes again.');
      this.adviseRemoval(absent);
    }
  }

  /** Advises removing the absent nodes, because lowered expected votes last only until the next reload or restart. */
  private adviseRemoval(absent: readonly number[]): void {
    if (absent.length > 0)
      this.log(`If the absent nodes are lost for good, run: coterie cluster remove ${absent.join(' ')}`);
  }

  private refuse(why: string): void {
    this.logToStderr(why);
    process.exitCode = NOT_QUORATE;
  }
}

async function listedNodes(database: ConfdbClient): Promise<number[]> {
  const nodes: number[] = [];
  for await (const entry of database.iterate('nodelist.node.'))
    if (entry.key.endsWith('.nodeid')) nodes.push(Number(entry.value.value));
  return nodes;
}

/** @param votes those of the ring */
function howToGetQuorum(absent: readonly number[], votes: number): string {
  if (votes === 0) return 'It has no votes either: start a node that has one.';
  const check = absent.length > 0 ? `make sure that node ${absent.join(', ')} stays down, and ` : '';
  return `To go on with its members alone, ${check}run: coterie quorum expected ${votes} && coterie force`;
}
