import assert from 'node:assert/strict';
import { CsError, value } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { pretending } from '@coterie/test-support/pretend';
import { Config } from '@oclif/core';
import { explainKey } from '../dist/answers.js';
import DbDelete from '../dist/cli/commands/db/delete.js';
import DbGet from '../dist/cli/commands/db/get.js';
import DbSet from '../dist/cli/commands/db/set.js';
import DbTree from '../dist/cli/commands/db/tree.js';
import { DatabaseCommand, explainRefusal } from '../dist/cli/database-command.js';
import { ConfdbClient } from '../dist/client.js';

describe('The commands for the database', () => {
  const pretend = pretending();
  const lines: string[] = [];
  let config: Config;
  before(async () => (config = await Config.load(import.meta.dirname)));

  /** Returns the options of the command's connection. Every section declares the same settings, except `app`. */
  async function run(
    Command: typeof DbGet | typeof DbSet | typeof DbDelete | typeof DbTree,
    ...argv: string[]
  ) {
    let options: { stale?: boolean; map?: string; exitsIfHung?: true } = {};
    const database = {
      get: async (key: string) =>
        key === 'runtime.settings.app' ? undefined : value.string('port password'),
      set: async () => undefined,
      delete: async () => true,
      iterate: () => [{ key: 'a.b', value: value.u8(1) }].values(),
      [Symbol.asyncDispose]: async () => undefined,
    };
    pretend(ConfdbClient, { connect: async (given: object) => (Object.assign(options, given), database) });
    const command: DatabaseCommand = new Command([...argv, '--run-dir', '/none'], config);
    await Object.assign(command, {
      log: (line: string) => lines.push(line),
      exitIfHung: () => (options = { exitsIfHung: true }),
    }).run();
    return options;
  }

  it('accept an old cluster map only to show the tree, and time out only if they read', async () => {
    const runs = [await run(DbTree), await run(DbGet, 'cluster.a'), await run(DbSet, 'cluster.a', '1')];
    assert.deepEqual(
      runs.map(({ stale, exitsIfHung }) => [stale, exitsIfHung]),
      [
        [true, true],
        [false, true],
        [false, undefined],
      ],
    );
  });

  it('say on a terminal, and only there, that a change is local', async () => {
    const { isTTY } = process.stdout;
    const said = async (isTerminal: boolean, key: string): Promise<string[]> => {
      lines.length = 0;
      process.stdout.isTTY = isTerminal;
      await run(DbSet, key, 'true');
      await run(DbDelete, key);
      return lines.map((line) => line.split('. ')[0]!);
    };
    try {
      assert.deepEqual(
        await said(true, 'fleet.freeze'),
        Array(2).fill('fleet.freeze has changed only on this node'),
      );
      assert.deepEqual(await said(false, 'fleet.freeze'), []);
      for (const key of ['cluster.fleet.freeze', 'quorum.expected_votes', 'stats.clear.all'])
        assert.deepEqual(await said(true, key), []);
    } finally {
      process.stdout.isTTY = isTTY;
    }
  });

  it('use the map with the key, unless the user has chosen another one', async () => {
    assert.equal((await run(DbGet, 'a.stats.')).map, 'icmap');
    assert.equal((await run(DbGet, 'stats.a')).map, 'stats');
    assert.equal((await run(DbGet, 'stats.a', '--map', 'cluster')).map, 'cluster');
  });

  it('refuse to set a setting of a plugin, also as a file or a variable, and set any other key', async () => {
    for (const key of ['shop.port', 'shop.port.0', 'shop.password_file', 'shop.password_env'])
      await assert.rejects(run(DbSet, key, '1'), { code: 'COTERIE_E_DB_REFUSED' }, key);
    const others = [
      'quorum.port',
      'cluster.port',
      'app.port',
      'app',
      'app._file',
      'shop.ports',
      'shop.pass_envword',
    ];
    for (const key of others) await run(DbSet, key, '1');
  });
});

describe('A refusal of the database', () => {
  const refusal = (error: CsError): Error => new ServiceError('COTERIE_E_CLIENT_REQUEST', error, 'refused');

  it('names the missing quorum provider only for a key of the cluster map', async () => {
    for (const [key, error, forPrograms, forUsers] of [
      ['cluster.a', CsError.NOT_SUPPORTED, /needs a quorum provider/, /needs a quorum provider/],
      ['stats.a', CsError.NOT_SUPPORTED, /refused/, /statistics can only be cleared/],
      ['cluster.a', CsError.NO_SPACE, /refused/, /cluster map is full/],
      ['cluster.a', CsError.NOT_EXIST, /refused/, { code: 'COTERIE_E_DB_MISSING' }],
      ['cluster.a', CsError.LIBRARY, /refused/, ServiceError],
      [
        'a',
        CsError.NAME_TOO_LONG,
        /"a" is invalid/,
        { code: 'COTERIE_E_DB_REFUSED', cause: refusal(CsError.NAME_TOO_LONG) },
      ],
    ] as const) {
      assert.throws(() => explainKey(key, refusal(error)), forPrograms);
      await assert.rejects(explainRefusal(key, Promise.reject(refusal(error))), forUsers);
    }
  });
});
