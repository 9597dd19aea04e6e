import assert from 'node:assert/strict';
import fs, {
  chmodSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Config, Database, Refusals } from '@coterie/sdk';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { check } from '../dist/cli/doctor.js';
import { exposureOf } from '../dist/daemon/exposure.js';
import { checkFiles } from '../dist/daemon/file-check.js';
import { HttpFrontEnd } from '../dist/daemon/front-end.js';
import type { Section } from '../dist/daemon/settings.js';

describe('A file with secrets of the HTTP API', () => {
  const pretend = pretending();
  const TOKEN = 'k3Zp9Qw7Lm2Xc8Vb5Nt1Rs6Hd4Gf0JaY';
  let folder: string;

  function fileWith(mode: number, text = TOKEN, name = 'secret'): string {
    const file = join(folder, name);
    writeFileSync(file, text);
    chmodSync(file, mode);
    return file;
  }

  function failChown(code: string): void {
    pretend(fs, {
      chownSync: () => {
        throw systemError(code);
      },
    });
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-exposure-'));
    chmodSync(folder, 0o755);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('is private unless other users may read or write it', () => {
    for (const mode of [0o600, 0o660, 0o771]) assert.equal(exposureOf(fileWith(mode)), undefined);
    for (const mode of [0o604, 0o602]) assert.equal(exposureOf(fileWith(mode))?.isRefused, true);
  });

  it('is private if other users cannot enter its folder, or a folder above that', () => {
    mkdirSync(join(folder, 'inner'));
    chmodSync(join(folder, 'inner'), 0o755);
    for (const file of [fileWith(0o644), fileWith(0o644, TOKEN, 'inner/secret')]) {
      for (const mode of [0o700, 0o770, 0o706]) {
        chmodSync(folder, mode);
        assert.equal(exposureOf(file), undefined);
      }
      chmodSync(folder, 0o701);
      assert.equal(exposureOf(file)?.isRefused, true);
    }
  });

  it('is judged by the place to which a symbolic link leads, and is refused if it has a second hard link', () => {
    mkdirSync(join(folder, 'closed'), 0o700);
    const [open, closed] = [fileWith(0o644), fileWith(0o644, TOKEN, 'closed/secret')];
    symlinkSync(open, join(folder, 'closed/link'));
    symlinkSync(closed, join(folder, 'link'));
    assert.equal(exposureOf(join(folder, 'closed/link'))?.isRefused, true);
    assert.equal(exposureOf(join(folder, 'link')), undefined);
    linkSync(closed, join(folder, 'second'));
    assert.equal(exposureOf(closed)?.isRefused, true);
  });

  it('keeps its mode, and gets no lasting neighbour, when it is refused', () => {
    const file = fileWith(0o777);
    assert.equal(exposureOf(file)?.isRefused, true);
    assert.deepEqual([statSync(file).mode & 0o777, readdirSync(folder)], [0o777, ['secret']]);
  });

  for (const [what, chmod] of Object.entries({
    ignores: (): void => undefined,
    refuses: (): void => assert.fail('EPERM'),
  }))
    it(`is reported, but used, on a file system that ${what} chmod, which is tried only once`, () => {
      const file = fileWith(0o777);
      pretend(fs, { fchmodSync: chmod });
      assert.deepEqual(exposureOf(file), {
        isRefused: false,
        message: `every user of this machine has access to ${file}, and its file system ignores chmod: move it to another one`,
      });
      pretend(fs, { openSync: () => assert.fail('a second attempt') });
      assert.equal(exposureOf(file)?.isRefused, false);
    });

  it('is refused if chmod cannot be tried in its folder, or only on another device', () => {
    const file = fileWith(0o777);
    pretend(fs, { fstatSync: () => ({ mode: 0o777n, dev: -1n }) });
    assert.equal(exposureOf(file)?.isRefused, true);
    pretend(fs, { openSync: () => assert.fail('EACCES') });
    assert.equal(exposureOf(file)?.isRefused, true);
  });

  it('is not judged by its mode unless it is a regular file', () => {
    chmodSync(folder, 0o777);
    assert.equal(exposureOf(folder), undefined);
  });

  it('keeps its owner and its group when it is examined', () => {
    const file = fileWith(0o644);
    const calls: unknown[] = [];
    pretend(fs, { chownSync: (...args: unknown[]) => calls.push(args) });
    assert.match(exposureOf(file)!.message, /"chmod o-rwx"/);
    assert.deepEqual(calls, [[file, statSync(file).uid, -1]]);
  });

  it('is reported, but used, if the daemon may not change its mode', () => {
    failChown('EPERM');
    assert.equal(exposureOf(fileWith(0o644))?.isRefused, false);
  });

  describe('that belongs to user 5 and is read-only', () => {
    function isRefused(uid: number, [own, etc, root]: readonly (number | undefined)[]): boolean | undefined {
      const mounts = new Map([
        ['/etc/secret', own],
        ['/etc', etc],
        ['/', root],
      ]);
      const open = new Set<unknown>();
      failChown('EROFS');
      pretend(process, { geteuid: () => uid });
      pretend(fs, {
        statSync: () => ({ isFile: () => true, mode: 0o644n, uid: 5n }),
        openSync(path: string) {
          const descriptor = mounts.get(path) ?? assert.fail('it cannot be opened');
          open.add(descriptor);
          return descriptor;
        },
        readFileSync: (path: string) => `pos:\t0\nold_mnt_id:\t7\nmnt_id:\t${path.split('/').at(-1)}\n`,
        closeSync: (descriptor: number) => open.delete(descriptor),
      });
      const exposure = exposureOf('/etc/secret');
      assert.equal(open.size, 0);
      return exposure?.isRefused;
    }

    // The folder is removed with the real functions.
    const { statSync, openSync, readFileSync, closeSync } = fs;
    afterEach(() => pretend(fs, { statSync, openSync, readFileSync, closeSync }));

    it('is accepted on a volume of its own, and in a container whose whole root is read-only', () => {
      for (const mounts of [
        [23, 22, 21],
        [23, 21, 21],
        [21, 21, 21],
        [undefined, 22, 21],
      ])
        assert.equal(isRefused(0, mounts), undefined, mounts.join());
    });

    it('is refused in an /etc that systemd protects, but only by root and by its owner', () => {
      assert.deepEqual(
        [0, 5, 6].map((uid) => isRefused(uid, [22, 22, 21])),
        [true, true, false],
      );
    });
  });

  describe('in a check of the configuration', () => {
    const faultsOf = (section: object): string[] =>
      checkFiles(section as never).map(({ setting, severity, code }) => `${setting} ${severity} ${code}`);
    const error = (name: string): string => `http.${name} error COTERIE_E_CONFIG_CREDENTIALS`;
    const warning = (name: string): string => `http.${name} warning COTERIE_W_HTTP_CREDENTIALS`;

    for (const name of ['read_token_file', 'token_file', 'jwt_secret_file', 'tls_key_file'])
      it(`is an error as an open ${name}, or a warning if the daemon would use it`, () => {
        assert.deepEqual(faultsOf({ [name]: fileWith(0o640) }), []);
        assert.deepEqual(faultsOf({ [name]: fileWith(0o644) }), [error(name)]);
        failChown('EPERM');
        assert.deepEqual(faultsOf({ [name]: fileWith(0o644) }), [warning(name)]);
      });

    it('is found by the check of the front end, which "coteried -t" runs, and by "coterie doctor"', async () => {
      for (const [mode, count] of [
        [0o640, 0],
        [0o644, 1],
      ] as const) {
        const section = { token_file: fileWith(mode) };
        const config: Config<Section> = {
          section: section as Section,
          present: true,
          onReload: () => () => undefined,
        };
        const [database, refusals] = [{} as Database, {} as Refusals];
        const frontEnd = new HttpFrontEnd(
          config,
          database,
          new ManualTime(),
          new RecordedLog(),
          undefined,
          refusals,
        );
        const configuration = { transport: 'knet', address: '127.0.0.1', netmtu: undefined, section };
        const examined = await check({
          runDir: folder,
          configuration: { ...configuration, setting: () => undefined },
        });
        assert.deepEqual([frontEnd.check().length, examined.length], [count, count]);
      }
    });

    it('is a warning if it is missing, and does not hide the faults of the other files', () => {
      const section = { token_file: join(folder, 'missing'), tls_key_file: fileWith(0o644) };
      assert.deepEqual(faultsOf(section), [warning('token_file'), error('tls_key_file')]);
    });

    it('is parsed only if it is a regular file with tokens', () => {
      const file = fileWith(0o600, 'not: a token');
      for (const name of ['token_file', 'read_token_file'])
        assert.deepEqual(faultsOf({ [name]: file }), [error(name)]);
      assert.deepEqual(faultsOf({ jwt_secret_file: file, tls_key_file: file, token_file: folder }), []);
    });

    it('is an error if it repeats a token of the other file', () => {
      const section = { token_file: fileWith(0o600), read_token_file: fileWith(0o600, TOKEN, 'other') };
      assert.deepEqual(faultsOf(section), [error('token_file')]);
    });
  });
});
