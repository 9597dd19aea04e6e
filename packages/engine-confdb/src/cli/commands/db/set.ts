import { Args, Flags } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { ConfdbClient } from '../../../client.js';
import { DatabaseCommand, explainRefusal } from '../../database-command.js';
import { parseValue, plainValue, typeName, typeNames, type TypeName } from '../../value.js';

export default class DbSet extends DatabaseCommand {
  static override summary = 'Set a key of the database';
  static override description =
    'Keys that begin with "cluster." are shared by all nodes. The command returns when the new value has been applied on this node. The settings of plugins cannot be changed with this command, except those in the section quorum. Write integers in decimal or with the prefix 0x, and binary values as hexadecimal digits.';
  static override examples = [
    '<%= config.bin %> db set cluster.app.limit 250 --type u8',
    '<%= config.bin %> db set cluster.app.limit 200 --if 250',
  ];
  static override args = {
    key: Args.string({ description: 'Full name of the key', required: true }),
    value: Args.string({ description: 'The new value', required: true }),
  };
  static override flags = {
    type: Flags.option({
      summary: 'Type of the value; default: the current type of the key, or str for a new key',
      options: typeNames,
    })(),
    if: Flags.string({
      summary: 'Set the key only if it has this value now (compare-and-set)',
      exclusive: ['if-absent'],
    }),
    'if-absent': Flags.boolean({ summary: 'Set the key only if it does not exist' }),
  };
  static override enableJsonFlag = true;

  async run(): Promise<{ key: string; type: TypeName; value: string | number }> {
    const { args, flags } = await this.parse(DbSet);
    const { key } = args;
    await using database = await this.open(flags, key);
    await refuseSetting(database, key);
    const now = await explainRefusal(key, database.get(key));
    const type = flags.type ?? (now ? typeName(now.type) : 'str');
    const value = parseValue(args.value, type);
    if (flags.if === undefined && !flags['if-absent']) {
      await explainRefusal(key, database.set(key, value));
    } else {
      const expected =
        flags.if === undefined ? undefined : parseValue(flags.if, now ? typeName(now.type) : type);
      if (!(await explainRefusal(key, database.compareAndSet(key, expected, value)))) {
        const reason = flags.if === undefined ? 'already exists' : `does not have the value ${flags.if}`;
        throw new CoterieError('COTERIE_E_DB_CHANGED', `${key} ${reason}: it was not changed`);
      }
    }
    this.noteIfLocal(key);
    return { key, ...plainValue(value) };
  }
}

/** A plugin would not notice the key, and every client could read a secret in it. @throws CoterieError COTERIE_E_DB_REFUSED */
async function refuseSetting(database: ConfdbClient, key: string): Promise<void> {
  const [section = '', name = ''] = key.slice(0, 200).split('.');
  // As in corosync, the quorum engine follows its keys.
  if (section === 'quorum' || section === 'cluster' || name === '') return;
  const declared = await explainRefusal(key, database.get(`runtime.settings.${section}`));
  const names = String(declared?.value ?? '').split(' ');
  if (!names.includes(name) && !names.includes(name.replace(/(?<=.)_(file|env)$/, ''))) return;
  throw new CoterieError(
    'COTERIE_E_DB_REFUSED',
    `${key} is a setting of a plugin, which does not read it from the database. To change it, edit corosync.conf and run "coterie config apply", or change the "settings" of the members`,
  );
}
