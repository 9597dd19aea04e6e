/** The templates stand at the root of the repository; a packed package has them inside. npm runs only `prepare` when it installs a folder. */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const packed = fileURLToPath(new URL('../templates', import.meta.url));
const templates = fileURLToPath(new URL('../../../templates', import.meta.url));

rmSync(packed, { recursive: true, force: true });
if (process.argv[2] !== '--remove') {
  cpSync(templates, packed, { recursive: true });
  // Tells the generator that a registry has the other packages too.
  if (process.env.npm_command === 'publish' || process.env.COTERIE_PUBLISHING)
    writeFileSync(`${packed}/published`, '');
}
