/**
 * `npm run package` builds the packages that the folders beside this file describe, in the format and for the architecture
 * of this machine. The README here has the options.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { ready, root } from '../scripts/build/ready.mjs';
import { buildDeb } from './deb.mjs';
import { progress } from './progress.mjs';
import { buildRpm } from './rpm.mjs';

/**
 * @typedef {object} Target what a package is built for
 * @property {'x64' | 'arm64'} architecture as Node.js names it
 * @property {'deb' | 'rpm'} format
 *
 * @typedef {object} Package the default export of a package's `package.mjs`
 * @property {string} name
 * @property {string} [version] default: that of Coterie
 * @property {string} [license] default: that of Coterie
 * @property {string} summary one line without a full stop
 * @property {string} description lines of at most 79 characters
 * @property {boolean} anyArchitecture true: its files are the same for each architecture
 * @property {Record<string, string>} deb more fields of Debian's control file, such as `Depends`
 * @property {Record<string, string>} rpm more tags of the spec file, such as `Requires`
 * @property {readonly string[]} [configuration] files that keep the changes of administrators
 * @property {(folder: string, target: Target) => void | Promise<void>} install writes the files of the package below `folder`, as
 * they are to be below /
 *
 * @typedef {Package & Record<'version' | 'license' | 'scripts', string>} Description with the defaults, and its folder
 */

const here = import.meta.dirname;
const output = join(root, 'build', 'packages');
const ARCHITECTURES = ['x64', 'arm64'];
const FORMATS = {
  deb: { program: 'dpkg-deb', from: 'dpkg', build: buildDeb },
  rpm: { program: 'rpmbuild', from: 'rpm', build: buildRpm },
};

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: 'boolean', default: false },
    format: { type: 'string', multiple: true },
    architecture: { type: 'string', multiple: true },
    list: { type: 'boolean', default: false },
  },
});
const only = {
  format:
    values.format ??
    (values.all ? Object.keys(FORMATS) : [existsSync('/etc/debian_version') ? 'deb' : 'rpm']),
  architecture: values.architecture ?? (values.all ? ARCHITECTURES : [process.arch]),
};

for (const architecture of only.architecture)
  if (!ARCHITECTURES.includes(architecture))
    fail(`--architecture is ${ARCHITECTURES.join(' or ')}, not ${architecture}`);
for (const format of only.format) {
  if (FORMATS[format] === undefined) fail(`--format is ${Object.keys(FORMATS).join(' or ')}, not ${format}`);
  const { program, from } = FORMATS[format];
  if (!values.list && !isInstalled(program))
    fail(`there is no ${program}: install the package ${from}, or choose another --format`);
}
const known = readdirSync(here).filter((name) => existsSync(join(here, name, 'package.mjs')));
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) fail(`there is no package ${unknown}, only ${known.join(', ')}`);

const { version, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const jobs = [];
for (const name of names.length > 0 ? names : known) {
  /** @type {{ default: Package }} */
  const { default: own } = await import(join(here, name, 'package.mjs'));
  const description = { version, license, ...own, scripts: join(here, name) };
  for (const architecture of own.anyArchitecture ? only.architecture.slice(0, 1) : only.architecture)
    for (const format of only.format) {
      const title = `${name} (${format}, ${own.anyArchitecture ? 'any architecture' : architecture})`;
      jobs.push({ title, description, target: { architecture, format } });
    }
}

if (values.list) for (const { title } of jobs) console.log(title);
else {
  if (!(await ready())) process.exit(1);
  mkdirSync(output, { recursive: true });
  for (const [index, { title, description, target }] of jobs.entries()) {
    console.error(`[${index + 1}/${jobs.length}] ${title}`);
    await build(description, target);
  }
  progress('done');
}

/** @param {Description} description */
async function build(description, target) {
  const work = mkdtempSync(join(tmpdir(), 'coterie-package-'));
  try {
    const folder = join(work, 'files');
    mkdirSync(folder);
    await description.install(folder, target);
    const copyright = join(folder, 'usr/share/doc', description.name, 'copyright');
    if (!existsSync(copyright)) {
      mkdirSync(dirname(copyright), { recursive: true });
      copyFileSync(join(root, 'LICENSE'), copyright);
    }
    // Whatever the umask of this user: everybody may read the files, and only root may change them.
    execFileSync('chmod', ['-R', 'u=rwX,go=rX', folder]);
    progress('compressing');
    const file = FORMATS[target.format].build(description, target, { work, folder, output });
    console.log(relative(process.cwd(), file));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function isInstalled(program) {
  try {
    execFileSync(program, ['--version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

function fail(message) {
  console.error(`npm run package: ${message}`);
  process.exit(1);
}
