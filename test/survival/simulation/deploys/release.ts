/** The code of a built checkout. The testkit runs one release under fixed ids, so deploys assemble their nodes from its parts. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as core from '@coterie/core';
import type * as platform from '@coterie/platform';
import type * as define from '@coterie/sdk/define';
import type * as roster from '../../../../packages/member/dist/discovery/roster.js';
import type * as ringIds from '../../../../packages/member/dist/ring-ids.js';
import type * as client from '../../../../packages/testkit/dist/simulation/client.js';
import type * as configuration from '../../../../packages/testkit/dist/simulation/configuration.js';
import type * as disk from '../../../../packages/testkit/dist/simulation/disk.js';
import type * as plugins from '../../../../packages/testkit/dist/simulation/plugins.js';
import type * as processes from '../../../../packages/testkit/dist/simulation/process.js';
import type * as programHost from '../../../../packages/testkit/dist/simulation/program-host.js';
import type * as stores from '../../../../packages/testkit/dist/simulation/stores.js';
import type * as transport from '../../../../packages/testkit/dist/simulation/transport.js';

export type Release = Pick<typeof core, 'Executive'> &
  Pick<typeof platform, 'RecentLines' | 'StoredRingId'> &
  Pick<typeof define, 'clientOn' | 'defineEngine' | 'table'> &
  typeof roster &
  typeof ringIds &
  typeof client &
  typeof configuration &
  typeof disk &
  typeof plugins &
  typeof processes &
  typeof programHost &
  typeof stores &
  typeof transport;

const SIMULATION = [
  'client',
  'configuration',
  'disk',
  'plugins',
  'process',
  'program-host',
  'stores',
  'transport',
];

export async function releaseIn(checkout: string): Promise<Release> {
  const { resolve } = createRequire(join(checkout, 'package.json'));
  const files = [
    ...['@coterie/core', '@coterie/platform', '@coterie/sdk/define'].map((name) => resolve(name)),
    ...['discovery/roster', 'ring-ids'].map((name) => join(checkout, `packages/member/dist/${name}.js`)),
    ...SIMULATION.map((name) => join(checkout, `packages/testkit/dist/simulation/${name}.js`)),
  ];
  const modules: unknown[] = await Promise.all(files.map((file) => import(pathToFileURL(file).href)));
  return Object.assign({}, ...modules) as Release;
}

/** The engines of the program. Its first version has only `ledger`. */
export type EngineName = 'ledger' | 'added';

/** Returns an engine that keeps a set of values, made with the SDK of a release. */
export function engineOf({ defineEngine, table }: Release, name: EngineName, durable: boolean) {
  return defineEngine({
    name,
    service: name === 'ledger' ? 2039 : 2040,
    durable,
    tables: { values: table<number>() },
    commands: {
      add: ({ values }, value: string) => void values.set(value, 1),
      all: ({ values }) => [...values.keys()],
    },
  });
}
