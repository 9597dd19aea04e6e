import assert from 'node:assert/strict';
import { describeWith, prebuilds, RecordedLog } from '@coterie/test-support';
import { loadAddon } from '../dist/addon.js';
import { NativePeerCredentials } from '../dist/peer-credentials.js';

describeWith([prebuilds], 'The credentials of a local client', () => {
  it('are the process, the user and the group that the kernel reports for its socket', () => {
    const addon = loadAddon();
    const { peerOf } = addon;
    // The user and the group of a test often have the same number, which would hide a mix-up.
    Object.assign(addon, { peerOf: (descriptor: number) => (descriptor === 7 ? [1, 2, 3] : undefined) });
    try {
      const credentials = new NativePeerCredentials(new RecordedLog());
      assert.equal(credentials.available, true);
      assert.deepEqual(credentials.of(7), { pid: 1, uid: 2, gid: 3 });
      assert.equal(credentials.of(8), undefined);
    } finally {
      Object.assign(addon, { peerOf });
    }
  });

  it('are unavailable if the addon does not load, and the log says what decides instead', () => {
    const log = new RecordedLog();
    // No addon is loaded in Bun.
    process.versions['bun'] = '1';
    try {
      const credentials = new NativePeerCredentials(log);
      assert.equal(credentials.available, false);
      assert.equal(credentials.of(7), undefined);
    } finally {
      delete process.versions['bun'];
    }
    assert.match(log.lines[0]!.message, /only the permissions of the socket decide/);
  });
});
