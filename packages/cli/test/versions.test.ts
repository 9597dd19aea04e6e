import assert from 'node:assert/strict';
import { OLDEST_RELEASE } from '@coterie/core/project';
import { value } from '@coterie/sdk';
import { findings } from '../dist/status/findings.js';
import { snapshot } from '../dist/status/read-snapshot.js';
import { versionFindings } from '../dist/status/version-findings.js';

function reported(versions: readonly string[], members: number[]): string[] {
  const keys = new Map(versions.map((text, i) => [`runtime.ring.versions.${i + 1}`, value.string(text)]));
  const now = snapshot(keys, { ring: '1.4', members, quorate: true, votes: undefined });
  return findings(now).flatMap(({ what }) => /different releases of Coterie: (.*)/.exec(what)?.[1] ?? []);
}

describe('The releases in status', () => {
  it('are named with their nodes if they differ', () => {
    assert.deepEqual(reported(['0.1.2', '0.1.1', '0.1.2', 'unknown'], [1, 2, 3, 4]), [
      '0.1.2 on nodes 1, 3; 0.1.1 on node 2; an unknown one on node 4.',
    ]);
  });

  it('cause a finding as soon as there are two', () => {
    const countWith = (other: string): number =>
      versionFindings({ node: 1, versions: { 1: '0.1.11', 2: other } } as never).length;
    assert.deepEqual(['0.1.11', '0.1.12'].map(countWith), [0, 1]);
  });

  it('cause one warning if the daemon is too old, whatever the other nodes run', () => {
    const warnings = (...versions: string[]): string[] => {
      const keys = new Map(versions.map((text, i) => [`runtime.ring.versions.${i + 1}`, value.string(text)]));
      const now = snapshot(keys, { ring: '1.4', members: [1, 2], quorate: true, votes: undefined });
      return findings({ ...now, node: 1 }).flatMap(
        ({ what }) => /^The daemon runs Coterie ([\d.]+),/.exec(what)?.[1] ?? [],
      );
    };
    assert.deepEqual([warnings('0.1.9', '0.1.9'), warnings('0.1.1', OLDEST_RELEASE)], [['0.1.9'], ['0.1.1']]);
    for (const release of [OLDEST_RELEASE, '0.1.80']) assert.deepEqual(warnings(release, '0.1.9'), []);
  });

  it('leave out absent nodes, and corosync', () => {
    assert.deepEqual(reported(['0.1.2', '0.1.1', '0.1.2'], [1, 3, 4]), []);
  });
});
