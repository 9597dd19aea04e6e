import { setTimeout as sleep } from 'node:timers/promises';
import { DaemonCommand, NOT_QUORATE, printable } from '@coterie/cli-kit';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { readRing } from '@coterie/engine-quorum/internal';
import { value } from '@coterie/sdk';
import { explainRefusal } from '@coterie/engine-confdb/internal';

const FORCE = 'runtime.force_state';
const WAITING = 'runtime.state.waiting';
/** Milliseconds that the command waits for the effect, and between two looks. */
const PATIENCE = 10_000;
const LOOK = 50;

export default class Force extends DaemonCommand {
  static override summary = 'Make replicated state writable again without nodes that are permanently lost';
  static override description =
    'The ring of this node accepts writes again, with the best state that its members have. Writes that only the absent nodes have are lost. Make sure that these nodes are down. Exit code 2: the ring has no quorum, or still waits.';

  async run(): Promise<void> {
    const { flags } = await this.parse(Force);
    const runDir = this.runDir(flags);
    const { quorate, votes } = await readRing(runDir);
    if (!quorate) {
      const lower = votes ? `, or run: coterie quorum expected ${votes.total}` : '';
      return this.refuse(
        `This ring has no quorum. Remove the lost nodes from the nodelist and restart${lower}`,
      );
    }
    await using database = await ConfdbClient.connect({ runDir });
    const waiting = async (): Promise<string> =>
      printable(String((await database.get(WAITING))?.value ?? ''));
    const before = await waiting();
    if (before === '') return this.log('No replicated state is blocked on this node: nothing was changed.');
    await explainRefusal(FORCE, database.set(FORCE, value.string('yes')));
    const deadline = performance.now() + PATIENCE;
    for (let now = before; now !== ''; now = await waiting()) {
      if (performance.now() > deadline) return this.refuse(`The state is not ready yet: ${now}.`);
      await sleep(LOOK);
    }
    this.log('The ring accepts writes again. Replace the lost nodes, or remove them from the nodelist.');
  }

  private refuse(why: string): void {
    this.logToStderr(why);
    process.exitCode = NOT_QUORATE;
  }
}
