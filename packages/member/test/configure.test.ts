import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { JoinOptions } from '@coterie/member';
import { validateManifest, type TransportCapabilities } from '@coterie/sdk/manifest';
import { configurationOf } from '../dist/configuration.js';
import { configure } from '../dist/configure.js';

const KEY = 'uT4mZ81qkXw0hLc93bRe';
const ENCRYPTS = { encryption: true, reconfigure: true };
const { knet } = (
  JSON.parse(readFileSync(new URL(import.meta.resolve('@coterie/transport-knet/package.json')), 'utf8')) as {
    coterie: { transports: { knet: TransportCapabilities } };
  }
).coterie.transports;
const { cipher: _cipher, secondaryKey: _secondaryKey, learnsMembers: _learns, ...fork } = knet;

/** Configures node 1 of two, or node 3 that the list lacks, with a transport of these capabilities. */
async function configured(declared: TransportCapabilities, node: 1 | 3, more: Partial<JoinOptions> = {}) {
  const checked = validateManifest({
    ...{ manifest: 1, kind: 'transport', name: 'other', entry: './plugin.js', sdk: '^0.1.0' },
    transports: { other: declared },
  });
  assert.ok('manifest' in checked);
  const { sections, ...options } = configurationOf(
    {
      ...{ cluster: 'shop', members: ['127.0.0.1:7001', '127.0.0.1:7002'] },
      ...{ key: declared.encryption ? KEY : false, settings: { totem: { transport: 'other' } }, ...more },
    },
    { name: 'laptop', addresses: ['127.0.0.1'] },
    '/',
  );
  const nonVoter = { nodeid: 3, ring0_addr: '127.0.0.1', ring0_port: 7003, quorum_votes: 0 };
  const warnings: string[] = [];
  const { configuration } = await configure(
    { ...options, sections: { totem: sections['totem']! }, nonVoter: node === 3 ? nonVoter : undefined },
    `${node}`,
    { found: [{ manifest: checked.manifest, schema: undefined }] },
    (_, message) => warnings.push(message),
  );
  const learns = configuration.transportSettings.declared?.totem['learns_members'];
  return { learns, admits: configuration.totem.admitsUnlisted, warnings };
}

describe('a member with another transport', () => {
  for (const [what, declared] of [
    ['has no capability', {}],
    ['only encrypts', ENCRYPTS],
    ['is a fork of knet that does not declare the capability', fork],
    ["has knet's keys and denies the capability", { ...knet, learnsMembers: false }],
  ] as const) {
    it(`is refused beyond the list, and only there, if the transport ${what}`, async () => {
      await assert.rejects(configured(declared, 3), {
        code: 'COTERIE_E_MEMBER_OPTIONS',
        message: /not among the "members".*transport other lacks the capability "learnsMembers"/,
      });
      const { learns, admits, warnings } = await configured(declared, 1);
      assert.deepEqual([Boolean(learns), Boolean(admits), warnings], [false, false, []]);
    });
  }

  for (const [what, declared] of [
    ['declares learnsMembers', { ...ENCRYPTS, learnsMembers: true }],
    ['is knet under another name', knet],
  ] as const) {
    it(`learns and admits unlisted nodes if the transport ${what}`, async () => {
      for (const node of [1, 3] as const)
        assert.deepEqual(await configured(declared, node), { learns: true, admits: true, warnings: [] });
      await assert.rejects(configured(declared, 3, { key: false }), /give all replicas a "key"/);
    });
  }

  it('warns of a secondary key that the transport does not declare', async () => {
    const warnings = async (declared: TransportCapabilities): Promise<string> =>
      (await configured(declared, 1, { secondaryKey: `${KEY}2` })).warnings.join();
    assert.match(await warnings(ENCRYPTS), /^COTERIE_W_MEMBER_OPTION: transport other .*"secondaryKey"/);
    assert.equal(await warnings({ ...ENCRYPTS, secondaryKey: true }), '');
    assert.match(await warnings(fork), /"secondaryKey"/);
  });
});
