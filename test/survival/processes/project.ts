import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NAME, SERVICE, type LedgerKind } from '../ledger.js';

export const MEMBER_PROGRAM = 'member.mjs';

const MEMBER = `import { join } from '@coterie/member';
const log = (level, message) => console.error(new Date().toISOString(), level, message);
const member = await join({ ...JSON.parse(process.argv[2]), log });
const keepAlive = setInterval(() => {}, 60_000);
console.error(await member.closed);
clearInterval(keepAlive);`;

/** Writes a user's project with the packages of a built checkout, and with the ledger as a third-party package if `kind` is given. */
export function writeProject(folder: string, checkout: string, kind: LedgerKind | undefined): void {
  const modules = join(folder, 'node_modules');
  mkdirSync(modules, { recursive: true });
  symlinkSync(join(checkout, 'node_modules/@coterie'), join(modules, '@coterie'));
  const { version, dependencies } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as {
    version: string;
    dependencies: object;
  };
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ dependencies: { ...dependencies, ...(kind && { [NAME]: '*' }) } }),
  );
  writeFileSync(join(folder, MEMBER_PROGRAM), MEMBER);
  if (kind !== undefined) writeLedger(join(modules, NAME), kind, version);
}

function writeLedger(folder: string, kind: LedgerKind, sdk: string): void {
  mkdirSync(folder);
  const coterie = {
    manifest: 1,
    kind: 'engine',
    name: NAME,
    entry: './plugin.js',
    sdk: `^${sdk}`,
    service: { number: SERVICE },
  };
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: NAME, version: '1.0.0', type: 'module', coterie }),
  );
  copyFileSync(new URL('../ledger.js', import.meta.url), join(folder, 'ledger.js'));
  writeFileSync(
    join(folder, 'plugin.js'),
    `import { ledgerPlugin } from './ledger.js';\nexport const plugin = ledgerPlugin(${JSON.stringify(kind)});`,
  );
}
