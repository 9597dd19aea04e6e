import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeWith, prebuilds } from '@coterie/test-support';
import { loadAddon } from '../dist/addon.js';

const folder = fileURLToPath(new URL('..', import.meta.url));

/**
 * Three times, uses and frees 20 MB in pieces that are too small for glibc to return them by itself. Prints the resident memory
 * before and after each release.
 */
const KEEP_AND_RELEASE = `
  import { loadAddon } from ${JSON.stringify(new URL('../dist/addon.js', import.meta.url))};
  const { releaseMemory } = loadAddon();
  const rounds = [];
  let last;
  for (const count of [420, 400, 400]) {
    let pieces = Array.from({ length: count }, () => Buffer.allocUnsafeSlow(50_000).fill(1));
    // The last piece of the first round keeps what is below it from being given back by itself.
    last ??= pieces.at(-1);
    pieces = [];
    gc();
    const before = process.memoryUsage.rss();
    releaseMemory();
    rounds.push([before, process.memoryUsage.rss()]);
  }
  console.log(JSON.stringify({ rounds, kept: last.length }));
`;

describeWith([prebuilds], 'the addon', () => {
  it('returns the process at the other end of a Unix socket, and nothing for other descriptors', async () => {
    const { peerOf } = loadAddon();
    const folder = mkdtempSync(join(tmpdir(), 'coterie-peer-'));
    const server = createServer().listen(join(folder, 'socket'));
    try {
      await once(server, 'listening');
      const client = connect(join(folder, 'socket'));
      const [accepted] = (await once(server, 'connection')) as [Socket];
      const { fd } = (accepted as unknown as { _handle: { fd: number } })._handle;
      assert.deepEqual(peerOf(fd), [process.pid, process.getuid?.(), process.getgid?.()]);
      assert.equal(peerOf(-1), undefined);
      const other = openSync(folder, 'r');
      assert.equal(peerOf(other), undefined);
      closeSync(other);
      client.destroy();
      accepted.destroy();
    } finally {
      server.close();
      rmSync(folder, { recursive: true });
    }
  });

  it('returns memory to the system that glibc keeps for itself, also when the same memory was used again', () => {
    const flags = ['--expose-gc', '--no-concurrent-array-buffer-sweeping', '--input-type=module'];
    const output = execFileSync(process.execPath, [...flags, '-e', KEEP_AND_RELEASE], { encoding: 'utf8' });
    const { rounds } = JSON.parse(output) as { rounds: [number, number][] };
    const returned = rounds.map(([before, after]) => after < before - 10e6);
    assert.deepEqual(returned, [true, true, true], output);
  });

  it('loads without libqb', () => {
    const file = `${folder}native/prebuilds/linux-${process.arch}/ipc-qb.glibc.node`;
    assert.doesNotMatch(execFileSync('ldd', [file], { encoding: 'utf8' }), /libqb/);
  });
});
