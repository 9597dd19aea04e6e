import {
  Args,
  DaemonCommand,
  EventLines,
  interruption,
  paint,
  printable,
  readerGone,
  times,
} from '@coterie/cli-kit';
import { formatRing } from '@coterie/sdk';
import { CpgClient, type GroupEvent, type Process } from '../../../client/index.js';

export default class CpgListen extends DaemonCommand {
  static override summary = 'Join a process group, and print its messages and members until Ctrl-C';
  static override description =
    "Each line shows either a sender and its message, or a change in the group's membership. A group member is shown as its node id and process id, for example 2:4711.";
  static override examples = ['<%= config.bin %> cpg listen chat'];
  static override args = { group: Args.string({ description: 'Name of the group', required: true }) };
  static override flags = { times };
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(CpgListen);
    const interrupted = interruption(readerGone);
    const lines = new EventLines(this.jsonEnabled(), flags.times);
    await using client = await CpgClient.connect({ runDir: this.runDir(flags), signal: interrupted });
    const group = await client.join(args.group, { signal: interrupted });
    interrupted.addEventListener('abort', () => void client.close(), { once: true });
    try {
      for await (const event of group) lines.print(toJson(event), toText(event));
    } catch (error) {
      if (!interrupted.aborted) throw error;
    }
  }
}

function toJson(event: GroupEvent): object {
  switch (event.type) {
    case 'deliver':
      return { ...event, data: Buffer.from(event.data).toString() };
    case 'configuration':
      return event;
    case 'ring':
      return { ...event, ring: formatRing(event.ring) };
  }
}

function toText(event: GroupEvent): string {
  switch (event.type) {
    case 'deliver':
      return `${name(event.from)}  ${printable(Buffer.from(event.data).toString())}`;
    case 'configuration': {
      const joined = event.joined.map((change) => `; ${name(change)} joined (${change.reason})`);
      const left = event.left.map((change) => `; ${name(change)} left (${change.reason})`);
      return paint.quiet(['members: ', event.members.map(name).join(' '), ...joined, ...left].join(''));
    }
    case 'ring':
      return paint.quiet(`ring ${formatRing(event.ring)}: ${event.members.join(' ')}`);
  }
}

function name({ nodeId, pid }: Process): string {
  return `${nodeId}:${pid}`;
}
