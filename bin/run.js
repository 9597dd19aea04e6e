import { existsSync } from 'node:fs';

const exists = (path) => existsSync(new URL(path, import.meta.url));

const IN_A_CLONE = 'Coterie is not built yet: run "npm start", and try again when it shows its cluster.';
const AS_A_DEPENDENCY = `Coterie is not built: it was installed from git without its scripts, as with --ignore-scripts.
Install it again with scripts, or depend on the tarball of a release, which needs none. "npm run tarball" makes one in a clone.`;

/** Runs the program of a package, or says why there is none. npx links a command at its first use, which may precede any build. */
export async function run(name, program) {
  try {
    await import(new URL(program, import.meta.resolve(`${name}/package.json`)).href);
  } catch (error) {
    const inClone = exists('../scripts/run/start.mjs');
    const isBuilt = !inClone && ['../dist/index.js', '../index.js'].some(exists);
    if (isBuilt || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    console.error(inClone ? IN_A_CLONE : AS_A_DEPENDENCY);
    process.exitCode = 1;
  }
}
