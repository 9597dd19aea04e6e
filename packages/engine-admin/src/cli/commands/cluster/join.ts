import { Args, Command, Flags } from '@coterie/cli-kit';
import { defaultRunDir } from '@coterie/sdk/client';
import { thisMachine } from '../../cluster/applicant.js';
import { keyfileOf, nodesOf } from '../../../conf-text.js';
import { Conversation } from '../../cluster/conversation.js';
import { installationOf } from '../../cluster/installation.js';
import { withdraw } from '../../cluster/inviter.js';
import { contentOf, inTheWay, textIn } from '../../cluster/node-files.js';
import { nodeView } from '../../cluster/node-view.js';
import { refusal } from '../../cluster/refusal.js';
import { Service } from '../../cluster/service.js';
import { readToken } from '../../cluster/token-input.js';
import { fingerprintOf, unwrapToken } from '../../cluster/token.js';

/** Milliseconds for an answer of the inviting node, which admits one machine at a time. */
const TIMEOUT = 600_000;

export default class Join extends Command {
  static override summary = 'Make this machine a node of the cluster that has invited it';
  static override description =
    "Fetches the configuration and the key from the inviting node over TLS, and starts the daemon. In the project of a daemon, the command replaces the project's corosync.conf and key, and starts the project's unit. If the command is interrupted, run it again.";
  static override usage = 'cluster join [TOKEN] [--address ADDRESS]... [--force] [--json]';
  static override enableJsonFlag = true;
  /** A token that was wrapped comes as several words. */
  static override strict = false;
  static override args = {
    token: Args.string({
      description:
        'Token printed by "coterie cluster create" or "coterie cluster invite". If you omit it, the command reads it from standard input, where other users cannot see it',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    address: Flags.string({
      summary:
        'IP address of this node; repeat the flag for each link; default: the address from which the inviting node is reached',
      multiple: true,
    }),
    force: Flags.boolean({
      summary: "Replace this machine's configuration and key, and keep copies of the old files",
    }),
  };

  async run(): Promise<{ node: number; file: string; service: string }> {
    const { argv, flags } = await this.parse(Join, unwrapToken(this.argv));
    const token = await readToken(argv as string[]);
    const installation = installationOf(this.config.root);
    const { conf, project } = installation;
    const service = await Service.find(installation, this.config.root, (line) => this.log(line));
    const result = (node: number) => ({ node, file: conf, service: service.kind });
    const isForeign = (keyfile: string): boolean | undefined => {
      const key = contentOf(keyfile);
      return key && fingerprintOf(key) !== token.fingerprint;
    };

    const earlier = textIn(conf) ?? '';
    const [configured] = service.configuredBy();
    const ours = configured === conf && isForeign(keyfileOf(earlier)) === false;
    // No node has used the key that the generator wrote.
    const unused = project !== undefined && configured === undefined ? installation.key : undefined;
    const mustBeFree = (keyfile: string): void => {
      if (!flags.force && keyfile !== unused && isForeign(keyfile)) throw inTheWay(keyfile);
    };
    if (!flags.force && configured !== undefined && !ours) throw inTheWay(configured, configured === conf);
    if (configured === undefined) mustBeFree(installation.key);
    const opened = await Conversation.open(token).catch((error: Error) => error);
    if (opened instanceof Error) {
      // The inviting node may have finished an interrupted join, and so used the invitation up.
      const view = ours ? await nodeView(defaultRunDir()).catch(() => undefined) : undefined;
      if (view === undefined || view.votes === 0 || view.members.length < 2) throw opened;
      this.log(`This machine is node ${view.node} of the cluster already.`);
      return result(view.node);
    }

    using inviter = opened;
    const machine = thisMachine(flags.address ?? [inviter.socket.localAddress!]);
    inviter.send({ ...machine });
    const { node, text, key } = await inviter.receive(TIMEOUT);
    if (typeof node !== 'number' || typeof text !== 'string' || typeof key !== 'string')
      throw refusal('the inviting node has sent no configuration: install the same release on both machines');
    mustBeFree(keyfileOf(text));
    await withdraw(defaultRunDir());
    const resumed = ours && nodesOf(earlier).some(({ id, name }) => id === node && name === machine.name);
    await service.become(text, Buffer.from(key, 'base64'), { keepState: resumed });
    inviter.send({ ready: true });
    await inviter.receive(TIMEOUT);
    this.log(`${machine.name} is node ${node} of the cluster, and has a vote.`);
    return result(node);
  }
}
