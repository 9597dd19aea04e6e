import { DaemonCommand, EventLines, interruption, paint, readerGone, times } from '@coterie/cli-kit';
import { formatRing } from '@coterie/sdk';
import { QuorumClient, type QuorumState } from '../../../client.js';

export default class QuorumWatch extends DaemonCommand {
  static override summary = 'Print the members, and whether they are quorate, at each change until Ctrl-C';
  static override enableJsonFlag = true;
  static override flags = { times };
  protected override readOnly = true;

  async run(): Promise<void> {
    const { flags } = await this.parse(QuorumWatch);
    const signal = interruption(readerGone);
    const lines = new EventLines(this.jsonEnabled(), flags.times);
    try {
      await using client = await QuorumClient.connect({ runDir: this.runDir(flags), signal });
      for await (const state of client.watch({ signal })) {
        lines.print({ ...state, ring: formatRing(state.ring) }, describe(state));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

function describe({ quorate, ring, members, joined, left }: QuorumState): string {
  const verdict = quorate ? paint.good('quorate') : paint.bad('not quorate');
  const joins = joined.length > 0 ? `; joined: ${joined.join(' ')}` : '';
  const losses = left.length > 0 ? `; left: ${left.join(' ')}` : '';
  return `ring ${formatRing(ring)} of ${members.join(' ')}, ${verdict}${joins}${losses}`;
}
