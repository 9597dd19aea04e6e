import { buffer } from 'node:stream/consumers';
import { Args, DaemonCommand, Flags } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { CpgClient, type Group } from '../../../client/index.js';

export default class CpgSend extends DaemonCommand {
  static override summary = 'Join a process group, send it a message, and leave';
  static override description =
    'If you omit MESSAGE, the command sends its standard input unchanged. The command exits when the message has been delivered on this node. At that point, every group member has received the message or will receive it, in the same order.';
  static override examples = [
    '<%= config.bin %> cpg send chat hello',
    '<%= config.bin %> cpg send chat <file',
  ];
  static override args = {
    group: Args.string({ description: 'Name of the group', required: true }),
    message: Args.string({ description: 'The message; default: standard input', ignoreStdin: true }),
  };
  static override flags = {
    timeout: Flags.integer({
      summary: 'Timeout in milliseconds',
      default: 10_000,
      min: 1,
    }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(CpgSend);
    const message = await readMessage(args.message);
    const signal = AbortSignal.timeout(flags.timeout);
    try {
      await using client = await CpgClient.connect({ runDir: this.runDir(flags), signal });
      signal.addEventListener('abort', () => void client.close(), { once: true });
      const group = await client.join(args.group, { signal });
      await group.send(message);
      await delivery(group);
    } catch (error) {
      if (!signal.aborted) throw error;
      const late = `timeout: the message was not delivered within ${flags.timeout} ms`;
      throw new CoterieError('COTERIE_E_SEND_TIMEOUT', late, { cause: error });
    }
  }
}

async function readMessage(message: string | undefined): Promise<Buffer> {
  if (message !== undefined) return Buffer.from(message);
  if (!process.stdin.isTTY) return buffer(process.stdin);
  throw new CoterieError(
    'COTERIE_E_USAGE',
    'there is no message: give it after the group name, or pass it on standard input',
  );
}

/** Resolves when the group delivers a message of this process. */
async function delivery(group: Group): Promise<void> {
  const { nodeId, pid } = group.self;
  for await (const event of group) {
    if (event.type === 'deliver' && event.from.nodeId === nodeId && event.from.pid === pid) return;
  }
}
