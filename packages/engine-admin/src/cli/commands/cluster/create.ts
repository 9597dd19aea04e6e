import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Command, Flags } from '@coterie/cli-kit';
import { defaultRunDir } from '@coterie/sdk/client';
import { NAME, thisMachine } from '../../cluster/applicant.js';
import { firstFile, keyfileOf, settingsOf, withOnlyNode } from '../../../conf-text.js';
import { installationOf } from '../../cluster/installation.js';
import { invitationFlags, invite, withdraw } from '../../cluster/inviter.js';
import { CONF, contentOf, inTheWay, isSample, textIn } from '../../cluster/node-files.js';
import { refusal } from '../../cluster/refusal.js';
import { Service } from '../../cluster/service.js';

/** Bytes, as corosync-keygen makes them. */
const KEY_SIZE = 256;

export default class Create extends Command {
  static override summary = 'Make this machine the first node of an encrypted cluster, and invite the others';
  static override description = `Writes ${CONF} and a new key, and starts the daemon. It then prints one command for each of the other machines, which you run there to join the cluster. In the project of a daemon, the command uses the project's corosync.conf, key and unit instead. It replaces the nodes in that file, turns encryption on, and keeps the other settings.`;
  static override enableJsonFlag = true;
  static override examples = [
    '<%= config.bin %> cluster create',
    '<%= config.bin %> cluster create --name shop --nodes 5 --address 192.0.2.1',
  ];
  static override flags = {
    name: Flags.string({
      summary: "Name of the cluster; default: the name in the project's corosync.conf, or else coterie",
    }),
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
    if (flags.name !== undefined && !NAME.test(flags.name))
      throw refusal('the name of a cluster may have only letters, digits, ".", "-" and "_"');
    const machine = thisMachine(flags.address ?? []);
    const installation = installationOf(this.config.root);
    const { conf, project } = installation;
    const service = await Service.find(installation, this.config.root, say);
    const [configured] = service.configuredBy();
    if (!flags.force && configured !== undefined) throw inTheWay(configured, configured === conf);
    const earlier = textIn(conf);
    const node = { id: 1, ...machine, votes: 1 };
    const text =
      project === undefined
        ? firstFile(flags.name ?? 'coterie', installation.key, node)
        : withOnlyNode(earlier!, totemOfProject(earlier!, installation.key, flags), node);
    const key = flags.force ? undefined : contentOf(keyfileOf(text));
    if (key !== undefined && project === undefined) throw inTheWay(keyfileOf(text));

    await withdraw(defaultRunDir());
    // The sample's node is node 1 too, so what programs have stored there becomes the state of the cluster.
    const keepState = project === undefined && earlier !== undefined && isSample(earlier);
    await service.become(text, key ?? randomBytes(KEY_SIZE), { keepState });
    say(`${machine.name} is node 1 of cluster ${settingsOf(text).get('totem.cluster_name')}.`);
    const tokens = await invite(defaultRunDir(), flags.nodes - 1, flags, say);
    return { file: conf, service: service.kind, tokens };
  }
}

/** Returns the settings that a project's file needs for invitations. A copied project still names the key in its first
 * folder, and a new key must not replace one that something else may use. */
function totemOfProject(
  text: string,
  key: string,
  { name, force }: { readonly name?: string | undefined; readonly force: boolean },
): Record<string, string> {
  const settings = settingsOf(text);
  const given = (setting: string, otherwise: string): string => {
    const value = settings.get(`totem.${setting}`) ?? 'none';
    return value === 'none' ? otherwise : value;
  };
  const keyfile = resolve(dirname(key), given('keyfile', key));
  return {
    cluster_name: name ?? given('cluster_name', 'coterie'),
    config_version: given('config_version', '1'),
    crypto_cipher: given('crypto_cipher', 'aes256'),
    crypto_hash: given('crypto_hash', 'sha256'),
    keyfile: !force && existsSync(keyfile) ? keyfile : key,
  };
}
