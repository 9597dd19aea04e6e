import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OLDEST_RELEASE } from '@coterie/core/project';
import { MapRequest } from '@coterie/engine-confdb/messages';
import { CsError, ValueType } from '@coterie/sdk';
import { Channel, ServiceError } from '@coterie/sdk/client';
import { pretending } from '@coterie/test-support/pretend';
import { oldDaemonFinding, oldDaemonNotice } from '../dist/old-daemon.js';

describe('The release of a daemon', () => {
  const pretend = pretending();

  it('is too old for the CLI before the oldest supported one', () => {
    for (const release of ['0.1.0', '0.1.9', '0.1.10']) {
      const { severity, what } = oldDaemonFinding(release)!;
      assert.deepEqual([severity, what.includes(` ${release},`)], ['warning', true]);
    }
  });

  it('is supported from the oldest supported one on, even if its number contains an old one', () => {
    for (const release of [OLDEST_RELEASE, '0.1.80', '0.2.0', '10.1.0'])
      assert.equal(oldDaemonFinding(release), undefined, release);
  });

  it('is not blamed if no daemon answers', async () => {
    const runDir = mkdtempSync(join(tmpdir(), 'coterie-old-'));
    assert.equal(await oldDaemonNotice(runDir).finally(() => rmSync(runDir, { recursive: true })), undefined);
  });

  it('is read from its database, in which only 0.1.0 has no such key', async () => {
    const noticeFor = (release: string | undefined): Promise<string | undefined> => {
      let keys: string[] = [];
      async function call(id: number, _: unknown, { key }: { key: string }): Promise<object> {
        if (id === MapRequest.iterate && release !== undefined) keys = [key];
        if (id !== MapRequest.next) return {};
        if (keys.length > 0) return { key: keys.pop() };
        throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NO_SECTIONS, 'no more keys');
      }
      const ask = async () => ({ type: ValueType.string, value: Buffer.from(`${release}\0`) });
      pretend(Channel, { open: async () => ({ ask, connected: async () => ({ call }) }) });
      return oldDaemonNotice('/none');
    };
    assert.match((await noticeFor('0.1.9'))!, /runs Coterie 0\.1\.9,.* upgrade the daemon/);
    assert.match((await noticeFor(undefined))!, /runs Coterie 0\.1\.0,/);
    assert.equal(await noticeFor(OLDEST_RELEASE), undefined);
  });
});
