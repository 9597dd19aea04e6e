import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { rotate, until } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
const sdk = import.meta.resolve('@coterie/sdk/define');
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { seen: table() },
  commands: {
    begin({ seen, after }) {
      seen.set('command', sdk);
      after(0, 'report');
    },
  },
  internal: { note: ({ seen }, url) => void seen.set('action', url) },
  actions: { report: ({ call }) => call('note', sdk) },
  queries: { seen: ({ seen }) => ({ ...Object.fromEntries(seen), query: sdk }) },
});`;

describe('a plugin that brings the SDK of the previous release', function () {
  this.timeout(600_000);

  for (const host of rotate(0, HOSTS))
    it(`runs its commands, queries and actions with that SDK in a ${host}`, async () => {
      const ownSdk = realpathSync(join(await releasedProject(), 'packages/sdk'));
      const test = async (deployment: Deployment): Promise<void> => {
        await deployment.client(1).call('begin');
        const reader = deployment.client(2);
        const seen = async (): Promise<string[]> =>
          Object.values((await reader.call('seen')) as object) as string[];
        await until(async () => (await seen()).length === 3, 'the action', PATIENCE_MS);
        for (const url of await seen()) assert.ok(url.startsWith(`${pathToFileURL(ownSdk).href}/`), url);
      };
      await Deployment.of(host, SOURCE, { ownSdk }, test);
    });
});
