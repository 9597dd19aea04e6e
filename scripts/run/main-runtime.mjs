/**
 * The Node.js of the slow suites and the benchmarks: the major version that the packages for Linux distributions ship.
 */
import { existsSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';

const MAJOR = 24;
/** Where `.ci/install` puts it. Tests run it as other users too, so it is not in a home folder. */
const INSTALLED = `/opt/coterie-node-${MAJOR}/path/node`;

/**
 * @typedef {{ node: string, env: NodeJS.ProcessEnv }} Runtime A Node.js, and an environment in which `node` means it.
 */

/** @type {Runtime} */
export const ownRuntime = { node: process.execPath, env: process.env };

/**
 * @returns {Runtime} `$TEST_NODE`, or the main runtime, or else this Node.js with a warning
 * @throws {Error} instead of the warning, with CI=true
 */
export function mainRuntime() {
  const given = process.env.TEST_NODE;
  if (!given && process.versions.node.startsWith(`${MAJOR}.`)) return ownRuntime;
  const node = given || INSTALLED;
  if (existsSync(node))
    return { node, env: { ...process.env, PATH: dirname(node) + delimiter + process.env.PATH } };
  if (given) throw new Error(`TEST_NODE names ${given}, which does not exist.`);
  const problem = `This is meant to run on Node.js ${MAJOR}, not on ${process.version}: .ci/install installs it.`;
  if (process.env.CI === 'true') throw new Error(problem);
  console.error(`warning: ${problem}`);
  return ownRuntime;
}
