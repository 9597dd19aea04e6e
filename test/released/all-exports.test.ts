import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errors } from '@coterie/sdk';
import { ROOT } from '@coterie/test-support';
import { readPin, releases } from '@coterie/test-support/projects/releases';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { entryPoints, names, unbundled, type Exports } from './pinning/exports.js';

/** The table as release 8205474 had it. */
const SDK_ERRORS = `
  COTERIE_E_CLIENT_ABSENT COTERIE_E_CLIENT_ACCESS COTERIE_E_CLIENT_CLOSED COTERIE_E_CLIENT_LOST
  COTERIE_E_CLIENT_OVERFLOW COTERIE_E_CLIENT_PROTOCOL COTERIE_E_CLIENT_REFUSED COTERIE_E_CLIENT_REQUEST
  COTERIE_E_CLIENT_TOO_BIG COTERIE_E_CONFIG_ACCOUNT COTERIE_E_CONFIG_ADDRESS COTERIE_E_CONFIG_CRYPTO_MISSING
  COTERIE_E_CONFIG_CRYPTO_UNSUPPORTED COTERIE_E_CONFIG_DUPLICATE_NODE COTERIE_E_CONFIG_LINKS
  COTERIE_E_CONFIG_LOCAL_NODE COTERIE_E_CONFIG_MISSING COTERIE_E_CONFIG_NODEID COTERIE_E_CONFIG_NODELIST
  COTERIE_E_CONFIG_READ COTERIE_E_CONFIG_RELOAD_ADDRESS COTERIE_E_CONFIG_RELOAD_LOCAL
  COTERIE_E_CONFIG_SYNTAX COTERIE_E_CONFIG_TIMER COTERIE_E_CONFIG_TRANSPORT COTERIE_E_CONFIG_UNKNOWN_KEY
  COTERIE_E_CONFIG_VALUE COTERIE_E_DATABASE_KEY COTERIE_E_DATABASE_VALUE COTERIE_E_DB_CHANGED
  COTERIE_E_DB_MISSING COTERIE_E_DB_REFUSED COTERIE_E_DEV_NODE COTERIE_E_DEV_PORTS COTERIE_E_DEV_RUNNING
  COTERIE_E_DEV_TIMEOUT COTERIE_E_ENGINE_FAILED COTERIE_E_GENERATE_EXISTS COTERIE_E_GENERATE_NAME
  COTERIE_E_GROUP_JOINED COTERIE_E_IB_ADDON COTERIE_E_IB_ADDRESS COTERIE_E_IB_DEVICE COTERIE_E_IB_GROUP
  COTERIE_E_IB_LIBRARY COTERIE_E_IB_LINK COTERIE_E_IB_MCASTADDR COTERIE_E_IB_MEMLOCK COTERIE_E_IB_MTU
  COTERIE_E_IB_OPEN COTERIE_E_IB_PORT COTERIE_E_IB_RESOLVE COTERIE_E_INJECT_CONSTRUCTOR
  COTERIE_E_INJECT_CYCLE COTERIE_E_INJECT_INHERITED COTERIE_E_INJECT_PARAMETER COTERIE_E_INJECT_TOKEN
  COTERIE_E_IPC_IN_USE COTERIE_E_IPC_SOCKET COTERIE_E_LOG_FILE COTERIE_E_MANIFEST COTERIE_E_MANIFEST_VERSION
  COTERIE_E_MESSAGE_SIZE COTERIE_E_PLUGIN_CYCLE COTERIE_E_PLUGIN_DUPLICATE COTERIE_E_PLUGIN_ENTRY
  COTERIE_E_PLUGIN_EXPORT COTERIE_E_PLUGIN_IMPORT COTERIE_E_PLUGIN_MISMATCH COTERIE_E_PLUGIN_NAME
  COTERIE_E_PLUGIN_NETMTU COTERIE_E_PLUGIN_NOT_INSTALLED COTERIE_E_PLUGIN_REQUIRES COTERIE_E_PLUGIN_RESERVED
  COTERIE_E_PLUGIN_SCHEMA COTERIE_E_PLUGIN_SDK_RANGE COTERIE_E_PLUGIN_SDK_VERSION COTERIE_E_PLUGIN_TIMEOUT
  COTERIE_E_PROJECT COTERIE_E_QUORUM_CONFLICT COTERIE_E_QUORUM_DEVICE_VOTES COTERIE_E_QUORUM_EXPECTED_VOTES
  COTERIE_E_QUORUM_PROVIDER COTERIE_E_RING_ID COTERIE_E_SAM_CONFLICT COTERIE_E_SAM_INTERVAL
  COTERIE_E_SAM_LOST COTERIE_E_SAM_REFUSED COTERIE_E_SDK_DUPLICATE COTERIE_E_SEND_TIMEOUT
  COTERIE_E_SIM_RESULTS COTERIE_E_SIM_SCHEDULE COTERIE_E_STATE_READ COTERIE_E_STATE_WRITE
  COTERIE_E_TRACE_FILE COTERIE_E_TRACE_FORMAT COTERIE_E_UDP_ADDRESS COTERIE_E_UDP_BIND
  COTERIE_E_UDP_MCASTADDR COTERIE_E_UDP_PORT COTERIE_E_UDP_RESOLVE COTERIE_E_UDP_SOCKETS COTERIE_E_USAGE
  COTERIE_W_CONFIG_IGNORED COTERIE_W_CONFIG_RESTART COTERIE_W_CONFIG_TWICE COTERIE_W_CONFIG_UNOWNED
  COTERIE_W_ENGINE_HELD COTERIE_W_NATIVE_PART COTERIE_W_QB_NAME_TAKEN COTERIE_W_QB_UNAVAILABLE
  COTERIE_W_SDK_DUPLICATE`;

/** Names that were removed from entry points which docs/reference/versioning.md does not call public. Never list a public one. */
const WITHDRAWN: Readonly<Record<string, string>> = {
  '@coterie/platform/tiering': 'letOptimize optimizeEarly optimizeOnStableRings',
  '@coterie/totem/internal': 'OldRing',
  '@coterie/sdk/internal': `
    Audit AuditedAgreement CustodialAgreement Custodian Custody CustodyVerdict Durability DurableAgreement Keeper
    Peers Recovery`,
};

const kept = (entry: string, list: string): string[] =>
  names(list).filter((name) => !names(WITHDRAWN[entry]).includes(name));

/** Each pin has the names that its release added. */
const pinned = releases.flatMap((release) => Object.entries(readPin<Exports>(release, 'exports.json')));

describe('Every package exports what it exported in any release', function () {
  this.timeout(120_000);
  let modules: ReadonlyMap<string, string>;
  before(() => (modules = new Map(entryPoints(ROOT).map(({ name, module }) => [name, module]))));

  it('from the same entry points', () => {
    assert.deepEqual(
      pinned.map(([entry]) => entry).filter((entry) => !modules.has(entry)),
      [],
    );
  });

  it('at run time', async () => {
    const gone: string[] = [];
    for (const [entry, { values }] of pinned) {
      for (const name of kept(entry, values)) {
        const module = (await import(pathToFileURL(modules.get(entry)!).href)) as object;
        if (!(name in module)) gone.push(`${entry}: ${name}`);
      }
    }
    assert.deepEqual(gone, []);
  });

  it('as types', () => {
    const workshop = new Workshop();
    try {
      const write = (file: string, text: string) => writeFileSync(join(workshop.folder, file), text);
      pinned.forEach(([entry, { types }], i) => {
        const lines = kept(entry, types).map(
          (name) => `export type { ${name} } from '${unbundled(modules.get(entry)!)}';`,
        );
        write(`${i}.mts`, lines.join('\n'));
      });
      const compilerOptions = { module: 'NodeNext', types: ['node'], skipLibCheck: true, noEmit: true };
      write('tsconfig.json', JSON.stringify({ compilerOptions, include: ['*.mts'] }));
      workshop.run(workshop.folder, 'tsc');
    } finally {
      workshop.remove();
    }
  });

  it("and the SDK's table of errors is frozen: a package declares its new codes itself", () => {
    assert.deepEqual(Object.keys(errors), names(SDK_ERRORS));
  });
});
