import { randomBytes } from 'node:crypto';
import { Command, Flags } from '@coterie/cli-kit';
import { defaultRunDir } from '@coterie/sdk/client';
import { NAME, thisMachine } from '../../cluster/applicant.js';
import { firstFile } from '../../../conf-text.js';
import { invitationFlags, invite, withdraw } from '../../cluster/inviter.js';
import { CONF, contentOf, inTheWay, isSample, KEY, textIn } from '../../cluster/node-files.js';
import { refusal } from '../../cluster/refusal.js';
import { Service } from '../../cluster/service.js';

/** Bytes, as corosync-keygen makes them. */
const KEY_SIZE = 256;

export default class Create extends Command {
  static override summary = 'Make this machine the first node of an encrypted cluster, and invite the others';
  static override description = `Writes ${CONF} and a new key, and starts the daemon. It then prints one command for each of the other machines, which you run there to join the cluster.`;
  static override enableJsonFlag = true;
  static override examples = [
    '<%= config.bin %> cluster create',
    '<%= config.bin %> cluster create --name shop --nodes 5 --address 192.0.2.1',
  ];
  static override flags = {
    name: Flags.string({ summary: 'Name of the cluster', default: 'coterie' }),
    nodes: Flags.integer({
      summary: 'Number of machines, including this machine',
      default: 3,
      min: 1,
      max: 384,
    }),
    address: Flags.string({
      summary: "IP address of this node; repeat the flag for each link; default: the machine's only address",
      multiple: true,
    }),
    force: Flags.boolean({
      summary: "Replace this machine's configuration, key and state, and keep copies of the old files",
    }),
    ...invitationFlags,
  };

  async run(): Promise<{ file: string; service: string; tokens: readonly string[] }> {
    const { flags } = await this.parse(Create);
    const say = (line: string): void => this.log(line);
    if (!NAME.test(flags.name))
      throw refusal('the name of a cluster may have only letters, digits, ".", "-" and "_"');
    const machine = thisMachine(flags.address ?? []);
    const service = await Service.find(this.config.root, say);
    const earlier = textIn(CONF);
    const sample = earlier !== undefined && isSample(earlier);
    if (!flags.force && earlier !== undefined && !sample) throw inTheWay(CONF);
    if (!flags.force && contentOf(KEY) !== undefined) throw inTheWay(KEY);

    await withdraw(defaultRunDir());
    const text = firstFile(flags.name, KEY, { id: 1, ...machine, votes: 1 });
    // The sample's node is node 1 too, so what programs have stored there becomes the state of the cluster.
    await service.become(text, randomBytes(KEY_SIZE), { keepState: sample });
    say(`${machine.name} is node 1 of cluster ${flags.name}.`);
    const tokens = await invite(defaultRunDir(), flags.nodes - 1, flags, say);
    return { file: CONF, service: service.kind, tokens };
  }
}
