import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, temporaryFolder } from '@coterie/test-support';

const EXPOSURE = new URL('../../dist/daemon/exposure.js', import.meta.url).href;

describeWith([root, program('unshare')], 'A token file with the mode 644 on a read-only mount', () => {
  let folder: string;

  before(() => {
    folder = temporaryFolder('coterie-exposure-');
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, 'volume'));
    writeFileSync(join(folder, 'tokens'), 'made-up-full-token-1');
    chmodSync(join(folder, 'tokens'), 0o644);
  });

  after(() => rmSync(folder, { recursive: true }));

  /** Examines the file in a private mount namespace, in which the folder is mounted at each of the places. */
  function verdictOn(file: string, places: readonly string[]): string {
    const mounts = places.map((place) => `mount -n --bind -o ro "$0" ${place}`).join(' && ');
    const script = `import { exposureOf } from '${EXPOSURE}';
      const exposure = exposureOf('${file}');
      process.stdout.write(exposure?.isRefused ? 'refused' : (exposure?.message ?? 'accepted'));`;
    const node = [process.execPath, '--input-type=module', '-e', script];
    return execFileSync('unshare', ['-m', 'sh', '-c', `${mounts} && exec "$@"`, folder, ...node]).toString();
  }

  it("is refused if that mount is /etc, as with systemd's ProtectSystem", () => {
    assert.equal(verdictOn('/etc/tokens', ['/etc']), 'refused');
  });

  it('is accepted if that mount is a volume below /etc', () => {
    assert.equal(verdictOn('/etc/volume/tokens', ['/etc', '/etc/volume']), 'accepted');
  });
});
