import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { User } from './user.js';

/** Returns the tarball of the plugin `hello`, which prints its name when it starts. */
export async function packHello(user: User): Promise<string> {
  const folder = user.folder('hello');
  const coterie = { manifest: 1, kind: 'service', name: 'hello', entry: './plugin.js', sdk: '^0.1.0' };
  const json = {
    name: 'hello',
    version: '1.0.0',
    type: 'module',
    peerDependencies: { '@coterie/sdk': '^0.1.0' },
    coterie,
  };
  writeFileSync(join(folder, 'package.json'), JSON.stringify(json));
  writeFileSync(
    join(folder, 'plugin.js'),
    `import { writeSync } from 'node:fs';
import { definePlugin, provide, token } from '@coterie/sdk';
export const plugin = definePlugin({ provides: [provide(token('hello'), { useValue: 'hello\\n', start: (text) => writeSync(1, text) })] });`,
  );
  return join(folder, (await user.type(folder, 'npm pack --silent')).trim());
}
