import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { FileReplacement } from '../dist/adapters/file-replacement.js';
import { readKeyFile } from '../dist/adapters/key-file.js';
import { readConfiguration, textOf } from '../dist/adapters/read.js';
import { threeNodes, totem } from './files.js';

describe('Among the files of a configuration', () => {
  const pretend = pretending();
  let folder: string;

  function write(name: string, content: string | Buffer, mode = 0o600): string {
    const file = join(folder, name);
    fs.writeFileSync(file, content);
    fs.chmodSync(file, mode);
    return file;
  }

  beforeEach(() => (folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'coterie-access-')))));
  afterEach(() => fs.rmSync(folder, { recursive: true }));

  describe('the key file', () => {
    it('counts as exposed only if other users may read it', () => {
      assert.equal(readKeyFile(write('key', 'abc', 0o644)).readableByOthers, false);
      fs.chmodSync(folder, 0o755);
      const exposed = [0o600, 0o640, 0o673, 0o604].map(
        (mode) => readKeyFile(write('key', 'abc', mode)).readableByOthers,
      );
      assert.deepEqual(exposed, [false, false, false, true]);
    });

    it('yields its first 4,096 bytes', () => {
      for (const length of [3, 4096, 4097])
        assert.deepEqual(
          readKeyFile(write('key', Buffer.alloc(length, 7))).bytes,
          new Uint8Array(Math.min(length, 4096)).fill(7),
        );
    });

    it('yields the reason for which it cannot be read, without its path', () => {
      const file = join(folder, 'a, b\nc');
      const fault = 'ENOENT: no such file or directory';
      assert.deepEqual(readKeyFile(file), { file, fault, exists: false, readableByOthers: false });
    });

    it('is known to exist although this user may not read it', () => {
      const file = write('key', 'abc');
      pretend(fs, {
        openSync: () => {
          throw new Error(`EACCES: permission denied, open '${file}'`);
        },
      });
      const fault = 'EACCES: permission denied';
      assert.deepEqual(readKeyFile(file), { file, fault, exists: true, readableByOthers: false });
    });

    it('is opened without blocking and closed again, and leaves no copy of the key in a buffer', () => {
      const file = write('key', 'abc');
      const { openSync, readSync } = fs;
      let [descriptor, flags, room] = [-1, 0, Buffer.of(1)];
      pretend(fs, {
        openSync: (path: string, given: number) => (descriptor = openSync(path, (flags = given))),
        readSync: (from: number, into: typeof room) => readSync(from, (room = into)),
      });
      readKeyFile(file);
      assert.equal(flags, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
      assert.throws(() => fs.fstatSync(descriptor), { code: 'EBADF' });
      assert.ok(room.every((byte) => byte === 0));
    });
  });

  describe('a file that is replaced', () => {
    class Replacement extends FileReplacement {
      protected isPrivate(content: Buffer): boolean {
        return content.includes('secret');
      }
    }
    let file: string;
    let replacement: Replacement;
    /** The calls that decide about access and durability, each with the name of its file. */
    let calls: string[];
    let refuses: (call: string) => boolean;

    const contents = (): Record<string, string> =>
      Object.fromEntries(
        fs.readdirSync(folder).map((name) => [name, fs.readFileSync(join(folder, name), 'utf8')]),
      );

    beforeEach(() => {
      file = write('a', 'old', 0o664);
      [replacement, calls, refuses] = [new Replacement(file, '.new'), [], () => false];
      const { open, rename, stat } = fs.promises;
      const note = async (...words: unknown[]): Promise<void> => {
        calls.push(words.join(' '));
        if (refuses(calls.at(-1)!)) throw systemError('EPERM');
      };
      pretend(fs.promises, {
        stat: async (path: string) => ({ ...(await stat(path)), uid: 5, gid: 6 }),
        rename: async (from: string, to: string) => (await note('rename', basename(to)), rename(from, to)),
        async open(path: string, flags: string, mode?: number) {
          const name = path === folder ? 'folder' : basename(path);
          await note('open', name, flags, mode?.toString(8) ?? '-');
          const handle = await open(path, flags, mode);
          return {
            writeFile: (content: Buffer) => handle.writeFile(content),
            chown: (uid: number, gid: number) => note('chown', name, uid, gid),
            chmod: (to: number) => note('chmod', name, to.toString(8)),
            sync: () => note('sync', name),
            close: async () => (await handle.close(), note('close', name)),
          };
        },
      });
    });

    it('is private until it has the owner of the original, and is on the disk before it is renamed', async () => {
      await replacement.install('secret');
      const written = (name: string, mode: number): string[] =>
        ['open $ wx 600', 'chown $ 5 6', `chmod $ ${mode}`, 'sync $', 'close $'].map((call) =>
          call.replace('$', name),
        );
      assert.deepEqual(calls, [
        ...written('a.new', 660),
        ...written('a.previous.new', 664),
        ...['rename a.previous', 'rename a', 'open folder r -', 'sync folder', 'close folder'],
      ]);
      assert.deepEqual(contents(), { a: 'secret', 'a.previous': 'old' });
    });

    it('tries to keep the group if it cannot keep the owner, and does without both', async () => {
      refuses = (call) => call.startsWith('chown');
      await replacement.install('new');
      assert.deepEqual(calls.slice(1, 4), ['chown a.new 5 6', 'chown a.new -1 6', 'chmod a.new 664']);
    });

    it('is not written again after it was staged, unless the new or the old content has changed', async () => {
      const isWritten = async (content: string): Promise<boolean> => {
        await replacement.stage(content);
        return calls.splice(0).length > 0;
      };
      assert.deepEqual(
        [await isWritten('1'), await isWritten('1'), await isWritten('2')],
        [true, false, true],
      );
      write('a', 'edited');
      await replacement.install('2');
      assert.deepEqual(contents(), { a: '2', 'a.previous': 'edited' });
    });

    it('keeps its earlier copy if it has the new content already', async () => {
      await replacement.install('new');
      await replacement.install('new');
      assert.deepEqual(contents(), { a: 'new', 'a.previous': 'old' });
    });

    it('leaves nothing behind after a failure, and can be staged again', async () => {
      refuses = (call) => call === 'sync a.previous.new';
      await assert.rejects(replacement.stage('new'), { code: 'EPERM' });
      assert.deepEqual(contents(), { a: 'old' });
      await replacement.discard();
      refuses = () => false;
      await replacement.install('new');
      assert.equal(contents()['a'], 'new');
    });

    it('is not installed if it is discarded while it is staged', async () => {
      let discarded: Promise<void> | undefined;
      refuses = (call) => {
        if (call === 'close a.previous.new') discarded = replacement.discard();
        return false;
      };
      await replacement.install('new');
      await discarded;
      assert.deepEqual(contents(), { a: 'old' });
    });

    it('has nothing to remove unless it was staged', async () => {
      pretend(fs.promises, { rm: () => assert.fail('a file is removed') });
      await assert.doesNotReject(replacement.discard());
    });

    it('stays a symbolic link', async () => {
      fs.symlinkSync(file, join(folder, 'link'));
      await new Replacement(join(folder, 'link'), '.new').install('new');
      assert.deepEqual(contents(), { a: 'new', 'a.previous': 'old', link: 'new' });
    });
  });

  describe('corosync.conf', () => {
    const TEXT = totem + threeNodes;
    const schema = { type: 'object', properties: { password: { type: 'string', 'x-secret': true } } };
    const PLAN = { found: [{ manifest: { name: 'pg', transports: ['udpu'] }, schema }] };
    type Options = Parameters<typeof readConfiguration>[3];
    const read = (more: { plan?: object; options?: Options } = {}) =>
      readConfiguration(
        { config: join(folder, 'corosync.conf'), project: folder, node: '2' },
        { ...PLAN, ...more.plan } as never,
        undefined,
        more.options,
      );
    const codesOf = async (more?: Parameters<typeof read>[0]): Promise<string[]> =>
      (await read(more)).problems.map(({ code }) => code.replace(/^COTERIE_(.)_CONFIG_/, '$1 '));

    it('gets a warning for its secrets only if other users may read it', async () => {
      fs.chmodSync(folder, 0o755);
      for (const mode of [0o600, 0o640, 0o673, 0o604]) {
        write('corosync.conf', `${TEXT}pg {\npassword: hunter2\n}\n`, mode);
        assert.deepEqual(await codesOf(), mode === 0o604 ? ['W SECRET_EXPOSED'] : []);
      }
    });

    it('gets no such warning in a private folder, unless it has a second hard link', async () => {
      const file = write('corosync.conf', `${TEXT}pg {\npassword: hunter2\n}\n`, 0o644);
      assert.deepEqual(await codesOf(), []);
      fs.linkSync(file, join(folder, 'link'));
      assert.deepEqual(await codesOf(), ['W SECRET_EXPOSED']);
    });

    it('is an error with its cause if it cannot be read', async () => {
      await assert.rejects(read(), (error: NodeJS.ErrnoException) => {
        assert.deepEqual(
          [error.code, (error.cause as typeof error).code],
          ['COTERIE_E_CONFIG_READ', 'ENOENT'],
        );
        return true;
      });
    });

    it('is read as UTF-8, and as Latin-1 if it is not valid in UTF-8', () => {
      assert.deepEqual(textOf(Buffer.from('ü')), { text: 'ü' });
      assert.deepEqual(textOf(Buffer.from('ü', 'latin1')), { text: 'ü', isLegacy: true });
    });

    it('may name an environment file with a comment in Latin-1', async () => {
      const variables = { type: 'array', 'x-syntax': 'variable', items: { type: 'string' } };
      const schema = { type: 'object', properties: { environment: variables } };
      write('a.env', Buffer.from('# Schlüssel\nA=1\n', 'latin1'));
      write('corosync.conf', `${TEXT}pg {\nenvironment_file: a.env\n}\n`);
      const { configuration } = await read({ plan: { found: [{ ...PLAN.found[0], schema }] } });
      assert.deepEqual(configuration?.section('pg'), { environment: ['A=1'] });
    });

    it('is checked for the parser of Proxmox VE only where that manages it', async () => {
      const warningsIn = async (name: string): Promise<number> => {
        fs.mkdirSync(join(folder, name), { recursive: true });
        const config = write(`${name}/corosync.conf`, `${TEXT}pg {\npassword: a b\n}\n`);
        const { problems } = await readConfiguration({ config, project: folder, node: '2' }, PLAN as never);
        return problems.filter(({ message }) => message.startsWith('Proxmox VE')).length;
      };
      const counts: number[] = [];
      for (const name of ['corosync', 'pve', 'corosync', 'coterie']) counts.push(await warningsIn(name));
      assert.deepEqual(counts, [0, 1, 1, 0]);
    });

    it('is refused for knet without a cipher only if its key file exists', async () => {
      const plan = { found: [{ manifest: { name: 'knet', transports: ['knet'] } }] };
      write('corosync.conf', `totem {\nversion: 2\ncluster_name: wire\n}\n${threeNodes}`);
      const moved = (path: string): string => (path === '/etc/corosync/authkey' ? join(folder, 'key') : path);
      const { existsSync, openSync } = fs;
      pretend(fs, {
        existsSync: (path: string) => existsSync(moved(path)),
        openSync: (path: string, flags: number, mode?: number) => openSync(moved(path), flags, mode),
      });
      const plaintext = async (): Promise<string[]> =>
        (await codesOf({ plan })).filter((code) => code.endsWith('PLAINTEXT'));
      assert.deepEqual(await plaintext(), ['W PLAINTEXT']);
      write('key', 'k'.repeat(256));
      assert.deepEqual(await plaintext(), ['E PLAINTEXT']);
    });

    it('gives way to a text that is checked in its place', async () => {
      write('corosync.conf', Buffer.from('ü', 'latin1'));
      assert.deepEqual(await codesOf({ options: { text: TEXT } }), []);
    });

    it('is not blamed for the section of a plugin that an error may have hidden', async () => {
      fs.chmodSync(folder, 0o755);
      write('corosync.conf', `${TEXT}shop {\na: 1\n}\npg {\npassword: hunter2\n}\n`, 0o604);
      assert.deepEqual(await codesOf(), ['W UNOWNED', 'W SECRET_EXPOSED']);
      assert.deepEqual(await codesOf({ plan: { isIncomplete: true } }), ['W SECRET_EXPOSED']);
    });

    it("needs its variables only in the daemon's own environment", async () => {
      write('corosync.conf', `${TEXT}pg {\npassword_env: COTERIE_TEST_UNSET\n}\n`);
      assert.deepEqual(await codesOf(), ['W SOURCE']);
      assert.deepEqual(await codesOf({ options: { purpose: 'start' } }), ['E SOURCE']);
    });

    it('brings the key file that it names', async () => {
      const encrypted = TEXT.replace('crypto_cipher: none', `secauth: on\nkeyfile: ${join(folder, 'key')}`);
      write('corosync.conf', encrypted.replace('udpu', 'sealed'));
      write('key', Buffer.alloc(256, 7));
      const manifest = { transports: ['sealed'], transportCapabilities: { sealed: { encryption: true } } };
      const { configuration } = await read({ plan: { found: [{ manifest }] } });
      assert.ok(configuration?.key);
    });

    it('brings the files in uidgid.d, but no folder and no dangling link', async () => {
      write('corosync.conf', TEXT);
      write('uidgid.d', 'not a folder');
      assert.deepEqual(await codesOf(), []);
      fs.rmSync(join(folder, 'uidgid.d'));
      fs.mkdirSync(join(folder, 'uidgid.d/folder'), { recursive: true });
      fs.symlinkSync('missing', join(folder, 'uidgid.d/link'));
      const broken = write('uidgid.d/shop', 'uidgid {\n');
      assert.deepEqual(
        (await read()).problems.map(({ file }) => file),
        [broken],
      );
    });
  });
});
