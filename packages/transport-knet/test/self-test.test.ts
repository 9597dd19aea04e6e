import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeWith, prebuilds, program } from '@coterie/test-support';
import type { SealerKind } from '../dist/index.js';
import { NodeSealer } from '../dist/sealing/node-sealer.js';
import { selfTest } from '../dist/sealing/self-test.js';

describe('the self-test of a sealer', () => {
  it('passes a sound one', () => {
    assert.equal(
      selfTest((settings, key) => new NodeSealer(settings, key)),
      undefined,
    );
  });

  it('finds a wrong hash in the second packet', () => {
    class Wrong extends NodeSealer {
      override seal(...args: Parameters<NodeSealer['seal']>): number {
        const end = super.seal(...args);
        args[2][end - 1]!++;
        return end;
      }
    }
    assert.equal(
      selfTest((settings, key) => new Wrong(settings, key)),
      'it encrypts packets incorrectly',
    );
  });

  it('finds one that throws', () => {
    class Wrong extends NodeSealer {
      override seal(): number {
        throw new Error('refused');
      }
    }
    assert.equal(
      selfTest((settings, key) => new Wrong(settings, key)),
      'refused',
    );
  });

  it('finds one that refuses the second packet', () => {
    class Wrong extends NodeSealer {
      override open(...args: Parameters<NodeSealer['open']>): void {
        super.open(...args);
        args[1].lengths[1] = 0;
      }
    }
    assert.equal(
      selfTest((settings, key) => new Wrong(settings, key)),
      'it fails to decrypt valid packets',
    );
  });
});

describeWith([program('gcc'), prebuilds], 'with the HMAC of OpenSSL 3.0.2', function () {
  this.timeout(60_000);
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-knet-'));
    const source = fileURLToPath(new URL('../test/broken-hmac.c', import.meta.url));
    execFileSync('gcc', ['-shared', '-fPIC', '-Wall', '-o', join(folder, 'broken.so'), source, '-ldl']);
  });

  after(() => {
    if (folder) rmSync(folder, { recursive: true });
  });

  function kindWith(wanted: string | undefined): SealerKind {
    const index = JSON.stringify(new URL('../dist/index.js', import.meta.url));
    const script = `console.log(JSON.stringify((await import(${index})).sealerKind()))`;
    const env = { ...process.env, LD_PRELOAD: join(folder, 'broken.so'), COTERIE_KNET_SEALING: wanted };
    const options = { env, encoding: 'utf8', stdio: 'pipe' } as const;
    return JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', script], options));
  }

  it('node:crypto seals the packets', () => {
    const { kind, reason } = kindWith(undefined);
    assert.equal(kind, 'node');
    assert.match(reason!, /fails its self-test with OpenSSL/);
  });

  it('the native sealer cannot be demanded', () => {
    assert.throws(() => kindWith('native'), /COTERIE_KNET_SEALING is "native", but .* self-test/);
  });
});
