import { resolve } from 'node:path';
import { Args, Command, Flags, printable } from '@coterie/cli-kit';
import { KEY_SIZE, writeKey } from 'create-coterie';

/** The file that daemons read if corosync.conf does not name one. */
const DEFAULT_FILE = '/etc/corosync/authkey';
/** Bytes of the keys that daemons accept (TOTEM_PRIVATE_KEY_LEN_MIN and _MAX of totem.h). */
const SHORTEST = 128;
const LONGEST = 4096;

export default class Keygen extends Command {
  static override summary = 'Generate the key that encrypts the packets of a cluster';
  static override description =
    "Only the file's owner can read the key. The command never overwrites a file. Keys that were generated with corosync-keygen also work.";
  static override enableJsonFlag = true;
  static override examples = ['<%= config.bin %> keygen', '<%= config.bin %> keygen ./authkey'];
  static override args = {
    file: Args.string({ description: 'The new file', default: DEFAULT_FILE }),
  };
  static override flags = {
    size: Flags.integer({
      summary: 'Key size in bytes',
      default: KEY_SIZE,
      min: SHORTEST,
      max: LONGEST,
    }),
  };

  async run(): Promise<{ file: string; bytes: number }> {
    const { args, flags } = await this.parse(Keygen);
    const file = resolve(args.file);
    writeKey(file, flags.size);
    const keyfile = file === DEFAULT_FILE ? [] : [`    keyfile: ${printable(file)}`];
    for (const line of [
      `Wrote a key of ${flags.size} bytes to ${printable(file)}. Keep it secret: it lets its owner read and forge the packets of the cluster.`,
      '',
      'Next:',
      '  copy the key to the same place on every node, for example with scp -p',
      '  add this to the totem section of corosync.conf on every node:',
      ...['    transport: knet', '    crypto_cipher: aes256', '    crypto_hash: sha256', ...keyfile],
      '  start the daemons; if they already run over knet, run "coterie reload" on one node',
      "Another transport that encrypts can take knet's place.",
    ])
      this.log(line);
    return { file, bytes: flags.size };
  }
}
