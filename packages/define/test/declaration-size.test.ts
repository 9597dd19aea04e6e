import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';

/** An engine in which each table has four commands, two queries, an internal command, an action and an event. */
function sourceOf(tables: number): string {
  const each = (text: string): string =>
    Array.from({ length: tables }, (_, at) => text.replaceAll('#', `${at + 100}`)).join('\n');
  return `import { defineEngine, event, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'large',
  tables: { ${each(`t#: table<{ owner: string; title: string; size: number; at: Date; is#: boolean }>({ indexes: ['owner'] }),`)} },
  events: { ${each('changed#: event<string>(),')} },
  internal: { ${each('expire#: ({ t# }, key: string) => t#.delete(key),')} },
  actions: { ${each(`send#: ({ call }, key: string) => call('expire#', key),`)} },
  commands: { ${each(`remove#: ({ t# }, key: string) => t#.delete(key),
    grow#: ({ t# }, key: string, by: number) => (t#.get(key)!.size += by),
    rename#: ({ t# }, key: string, title: string) => void (t#.get(key)!.title = title),
    announce#: ({ emit }, key: string) => emit('changed#', key),`)} },
  queries: { ${each(`get#: ({ t# }, key: string) => t#.get(key),
    count#: ({ t# }) => t#.size,`)} },
});`;
}

describe('the declaration file of an engine', () => {
  it('grows linearly with its tables and handlers, up to 50 tables and 200 commands', () => {
    const folder = temporaryFolder('coterie-declarations-');
    try {
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
      for (const tables of [10, 50]) writeFileSync(join(folder, `${tables}.mts`), sourceOf(tables));
      const options =
        '--declaration --emitDeclarationOnly --strict --skipLibCheck --module nodenext --types node';
      const args = ['node_modules/typescript/bin/tsc', ...options.split(' '), '10.mts', '50.mts'];
      const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
      assert.equal(status, 0, stdout);
      const [small, large] = [10, 50].map((tables) => statSync(join(folder, `${tables}.d.mts`)).size);
      assert.ok(large! <= 5 * small!, `${small} bytes for 10 tables, and ${large} for 50`);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
