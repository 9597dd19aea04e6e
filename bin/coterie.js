#!/usr/bin/env node
// npx links this file at its first use in a clone, which may be before anything is installed.
import { existsSync } from 'node:fs';

try {
  await import('../node_modules/@coterie/cli/bin/coterie.js');
} catch (error) {
  const inClone = existsSync(new URL('../scripts/start.mjs', import.meta.url));
  if (!inClone || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  console.error('Coterie is not built yet: run "npm start", and try again when it shows its cluster.');
  process.exitCode = 1;
}
