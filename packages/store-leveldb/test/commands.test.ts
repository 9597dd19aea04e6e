import assert from 'node:assert/strict';
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join, relative } from 'node:path';
import { Writable } from 'node:stream';
import { mock } from 'node:test';
import { Config } from '@oclif/core';
import Backup from '../dist/cli/commands/backup.js';
import Restore from '../dist/cli/commands/restore.js';
import { serveBackups, type Source } from './backup-source.js';
import { mockFs, restoreMocks } from './disk-steps.js';
import { backupOf, temporaryFolders } from './folder.js';

describe('the commands for backups', () => {
  const newFolder = temporaryFolders();
  const WHOLE = backupOf('rows', { a: '1' });
  let config: Config;
  let lines: string[];
  let file: string;

  before(async () => (config = await Config.load(import.meta.dirname)));
  beforeEach(() => {
    lines = [];
    file = join(newFolder(), 'monday');
  });
  afterEach(restoreMocks);

  function run(Command: typeof Backup | typeof Restore, ...argv: string[]): Promise<unknown> {
    const command = new Command(argv, config);
    command.log = (line = '') => void lines.push(line);
    return command.run();
  }

  it('have an example, and describe each of their arguments and flags in the help', () => {
    for (const { name, examples, args } of [Backup, Restore]) {
      assert.ok(examples.length > 0, name);
      for (const [arg, { description }] of Object.entries(args)) assert.ok(description, `${name} ${arg}`);
    }
    assert.ok(Restore.flags.owner.description);
  });

  describe('coterie backup', () => {
    let temporary: string;
    let output: Buffer[];
    /** The contents of the temporary folder at each write to the standard output. */
    let copies: string[];

    beforeEach(() => {
      temporary = newFolder();
      [output, copies] = [[], []];
    });

    function standardOutput(failure?: Error): Writable {
      return new Writable({
        write(chunk: Buffer, _, done) {
          output.push(chunk);
          copies.push(...readdirSync(temporary));
          done(failure);
        },
      });
    }

    async function backup(argv: string[], stdout = standardOutput(), source?: Source): Promise<unknown> {
      await using server = await serveBackups(source);
      // If the command ignored --run-dir, it must not find a real daemon on this machine.
      const { env } = process;
      process.env = { ...env, COTERIE_RUN_DIR: newFolder() };
      mock.method(os, 'tmpdir', () => temporary);
      syncBuiltinESMExports();
      mock.getter(process, 'stdout', () => stdout);
      return await run(Backup, ...argv, '--run-dir', server.runDir).finally(() => {
        process.env = env;
        restoreMocks();
      });
    }

    it('writes the file, and reports its absolute path and its size', async () => {
      assert.deepEqual(await backup([relative('.', file), '--json']), {
        file,
        bytes: WHOLE.length,
        omitted: [],
      });
      assert.deepEqual(readFileSync(file), WHOLE);
      assert.deepEqual([lines, output], [[`Wrote a backup of ${WHOLE.length} bytes to ${file}.`], []]);
    });

    it('needs the name of a file', () => assert.rejects(backup([]), /Missing 1 required arg/));

    it('writes only the backup to the standard output for "-", after it has deleted its temporary copy', async () => {
      const stdout = standardOutput();
      assert.deepEqual(await backup(['-'], stdout), { file: '-', bytes: WHOLE.length, omitted: [] });
      assert.deepEqual([Buffer.concat(output), lines, copies], [WHOLE, [], []]);
      assert.equal(stdout.writableEnded, false);
    });

    it('does not write a backup to a terminal, or together with JSON', async () => {
      const terminal = Object.assign(standardOutput(), { isTTY: true });
      await assert.rejects(backup(['-'], terminal), { code: 'COTERIE_E_USAGE', message: /is a terminal/ });
      await assert.rejects(backup(['-', '--json']), { code: 'COTERIE_E_USAGE', message: /--json/ });
      assert.deepEqual(output, []);
    });

    it('writes nothing and leaves no temporary file if the node refuses', async () => {
      const message = 'no backup: the cluster has no durable state';
      await assert.rejects(backup(['-'], standardOutput(), { rows: () => [] }), { message });
      assert.deepEqual([output, readdirSync(temporary)], [[], []]);
    });

    it('fails with the cause if the standard output or the temporary folder cannot be written', async () => {
      const cause = Object.assign(new Error('ENOSPC'), { syscall: 'write' });
      await assert.rejects(backup(['-'], standardOutput(cause)), { code: 'COTERIE_E_BACKUP', cause });
      temporary = join(temporary, 'missing');
      await assert.rejects(backup(['-']), { code: 'COTERIE_E_BACKUP', message: /set TMPDIR .*ENOENT/ });
    });
  });

  describe('coterie restore', () => {
    let folder: string;
    let owners: Set<string>;

    beforeEach(() => {
      folder = newFolder();
      owners = new Set();
      writeFileSync(file, WHOLE);
      for (const name of ['chown', 'lchown'] as const)
        mockFs(name, async (_, ...ids) => owners.add(ids.join(':')));
    });

    const runsAs = (uid: number): unknown =>
      mock.method(process as { geteuid(): number }, 'geteuid', () => uid);

    it('takes the last argument as the folder, and all others as backups', async () => {
      runsAs(1000);
      writeFileSync(`${file}2`, backupOf('other', { b: '', c: '' }));
      const result = await run(Restore, file, `${file}2`, relative('.', folder), '--json');
      assert.deepEqual(result, { folder, records: { rows: 1, other: 2 } });
      assert.deepEqual(lines, [
        `${folder} has the state of: rows, other.`,
        'Restore the same on the other nodes, then start all of them.',
      ]);
    });

    it('needs a file, and points to "cluster restore" if the folder is missing', async () => {
      await assert.rejects(run(Restore), /Missing 1 required arg/);
      await assert.rejects(run(Restore, 'monday'), {
        code: 'COTERIE_E_USAGE',
        message: /cluster restore monday$/,
      });
    });

    it('tells root who owns the folder', async () => {
      runsAs(0);
      await run(Restore, file, folder);
      assert.equal(lines[1], `It belongs to the user with the id ${statSync(folder).uid}.`);
    });

    it('takes the owner as UID:GID or as the name of a user', async () => {
      const { username, uid, gid } = os.userInfo();
      await run(Restore, file, folder, '--owner', '4001:4002');
      await run(Restore, file, newFolder(), '--owner', username);
      assert.deepEqual([...owners], ['4001:4002', `${uid}:${gid}`]);
    });

    it('writes nothing if the owner is neither', async () => {
      for (const owner of ['x1:2', '1:2x', '1:']) {
        const message = `--owner: ${owner} is neither a user nor UID:GID`;
        await assert.rejects(run(Restore, file, folder, '--owner', owner), (error: Error) => {
          assert.equal(error.message, message);
          return error.cause instanceof Error;
        });
      }
      assert.deepEqual(readdirSync(folder), []);
    });
  });
});
