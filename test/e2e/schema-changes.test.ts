import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const TEXT = { type: 'string' };

/** @param fields the further fields of a device */
const sourceOf = (fields: object, { required = [] as string[], more = '' } = {}): string => `
import { defineEngine, table } from '@coterie/sdk/define';
const Device = ${JSON.stringify({ type: 'object', properties: { team: TEXT, mac: TEXT, ...fields }, required })};
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { devices: table(Device).key('team', 'mac')${more}, leases: table() },
  commands: {
    add({ devices, leases }, count, fields) {
      for (let at = 0; at < count; at++) {
        devices.set(['core', 'm' + at], { team: 'core', mac: 'm' + at, ...fields });
        leases.set(['core', at], { team: 'core', number: at });
      }
    },
    remove: ({ devices }, mac) => devices.delete(['core', mac]),
  },
  queries: {
    get: ({ devices }, mac) => devices.get(['core', mac]),
    count: ({ devices }, env) => devices.by('env').count({ gte: env, lte: env }),
  },
});`;

const FIRST = sourceOf({ fax: TEXT });
const WITH_ENV = sourceOf({ env: { enum: ['prod', 'test'], default: 'prod' } }, { more: `.index('env')` });
const WITH_OWNER = sourceOf({ fax: TEXT, owner: TEXT }, { required: ['owner'] });

async function restart(deployment: Deployment, node: number, source: string): Promise<void> {
  await deployment.stop(node);
  deployment.start(node, { source });
  await deployment.ready(node);
}

function fileOf(deployment: Deployment, name: string, line: object): string {
  writeFileSync(join(deployment.folder, name), JSON.stringify(line));
  return join(deployment.folder, name);
}

describe('a changed schema on daemons', function () {
  this.timeout(8 * PATIENCE_MS);

  it('stops a rollout, goes on when told, and survives a restore and an import', () =>
    Deployment.of('daemon', FIRST, async (deployment) => {
      const says = async (node: number, words: readonly string[], pattern: RegExp): Promise<void> =>
        assert.match(await deployment.coterie(node, words[0]!, NAME, ...words.slice(1)), pattern);
      const [first, second] = [deployment.client(1), deployment.client(2)];
      const [backup, exported] = ['app.backup', 'devices.jsonl'].map((name) => join(deployment.folder, name));
      await second.call('add', 3, { fax: '1' });
      await deployment.coterie(2, 'backup', backup!);
      await deployment.coterie(2, 'export', NAME, 'devices', exported!);

      await restart(deployment, 1, WITH_OWNER);
      await deployment.status(
        2,
        /3 of the 3 rows of devices \(100 %\) do not fit the new schema: rows \["core","m0"\], .*owner/,
      );
      await deployment.status(1, /Not ready: app: stored rows of devices do not fit its new schema/);
      assert.match(deployment.log(1), /do not fit the new schema: .*coterie accept-rows app devices/);
      await assert.rejects(first.call('get', 'm0'), /does not fit this node's new schema/);
      assert.deepEqual(await second.call('get', 'm0'), { team: 'core', mac: 'm0', fax: '1' });
      await says(
        1,
        ['inspect', 'devices', '--unfit', '--limit', '2'],
        /^Key Reason Row .*'m0'.*owner.*'m1'.*There are more/,
      );
      await says(2, ['inspect', 'devices', '--unfit'], /^There are none\./);
      await says(2, ['accept-rows', 'devices'], /^Accepted\./);
      await deployment.status(
        1,
        /^(?!.*Not ready).*3 of the 3 rows of devices \(100 %\) do not fit the schema/,
      );
      assert.deepEqual(await first.call('get', 'm0'), { team: 'core', mac: 'm0', fax: '1' });

      // The backup is older than the code into which it is restored, which lacks one field and has a new one.
      await deployment.kill(...deployment.nodes);
      for (const node of deployment.nodes) {
        rmSync(deployment.stateDir(node), { recursive: true });
        const cli = join(ROOT, 'packages/cli/bin/coterie.js');
        execFileSync(process.execPath, [cli, 'restore', backup!, deployment.stateDir(node)]);
        deployment.start(node, { source: WITH_ENV });
      }
      assert.equal(await first.call('count', 'prod'), 3);
      await second.call('remove', 'm1');
      await says(
        1,
        ['import', 'devices', exported!],
        /^Added 1 row\. Equal already: 2\. .*does not know: \/fax/,
      );
      assert.deepEqual(await first.call('get', 'm1'), { team: 'core', mac: 'm1', fax: '1', env: 'prod' });

      const flat = fileOf(deployment, 'flat.jsonl', { team: 'core', mac: 'new' });
      await says(
        1,
        ['import', 'devices', flat, '--key', 'mac'],
        /line 1: .*its key must be its team and mac/,
      );
      await says(1, ['import', 'devices', flat], /^Added 1 row/);
      assert.equal(await second.call('count', 'prod'), 4);
      const lease = fileOf(deployment, 'lease.jsonl', { team: 'core', number: 9 });
      await says(
        1,
        ['import', 'leases', lease, '--key', 'number'],
        /line 1: the key is a number, and in the table's rows \[a string, a number\]\. .*--any-key/,
      );
      await says(1, ['set-row', 'leases', '9', '{}', '--create'], /the key is a number/);
      await says(1, ['import', 'leases', lease, '--key', 'team', '--key', 'number'], /^Added 1 row/);
      await says(1, ['set-row', 'leases', '9', '{}', '--create', '--any-key'], /^Added\./);
      await deployment.status(3, /All is well\./);
    }));
});
