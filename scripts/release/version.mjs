/**
 * The hooks of `npm version`, which changes the root's version, commits and tags. `--before` runs before that change:
 * it checks the version, and pins what the release stores. Without it, this gives the new version to all
 * packages, their dependencies and manifests, the lock file and the changelog.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { build, install } from '../build/ready.mjs';

const { npm_old_version: old, npm_new_version: version } = /** @type {Record<string, string>} */ (
  process.env
);
const UNRELEASED = '## [Unreleased]\n';
const RELEASES = 'test/released/releases.json';

if (process.argv.includes('--before')) {
  check();
  await pin();
} else apply();

function check() {
  const patchOf = (text) => Number(/^0\.1\.(\d+)$/.exec(text)?.[1]);
  if (!(patchOf(version) > patchOf(old)))
    refuse(
      `${version} cannot follow ${old}: plugins for ^0.1.0 need a later 0.1.N. Run "npm version patch".`,
    );
  if (!readFileSync('CHANGELOG.md', 'utf8').includes(UNRELEASED))
    refuse('CHANGELOG.md has no section "Unreleased".');
  if (JSON.parse(readFileSync(RELEASES, 'utf8')).find(({ isPrevious }) => isPrevious)?.name !== old)
    refuse(
      `The tests do not upgrade from ${old}. Move "isPrevious" to it in ${RELEASES}, and run them again.`,
    );
}

async function pin() {
  if (!(await install({ tools: true }))) refuse('The installation has failed.');
  if (!(await build())) refuse('The build has failed.');
  for (const program of ['pin', 'pin-web'])
    execFileSync(process.execPath, [`test/dist-test/released/pinning/${program}.js`, version], {
      stdio: 'inherit',
    });
  const files = [RELEASES, `test/released/pins/${version}`];
  execFileSync('node_modules/.bin/oxfmt', files);
  execFileSync('git', ['add', ...files]);
}

function refuse(reason) {
  console.error(reason);
  process.exit(1);
}

function apply() {
  editJson('package-lock.json', ({ packages }) => {
    for (const [folder, locked] of Object.entries(packages)) {
      if (folder.includes('node_modules/')) continue;
      update(locked, folder);
      editJson(`${folder || '.'}/package.json`, (json) => update(json, folder));
    }
  });
  edit('lerna.json', (text) => text.replace(`"${old}"`, `"${version}"`));
  const heading = `## [${version}] - ${new Date().toISOString().slice(0, 10)}\n`;
  edit('CHANGELOG.md', (text) => text.replace(UNRELEASED, `${UNRELEASED}\n${heading}`));
}

/** Workspaces outside `packages/` are not published, and keep their own versions. */
function update(json, folder) {
  if (folder.startsWith('packages/')) {
    json.version = version;
    if (json.coterie?.sdk !== undefined) json.coterie.sdk = `^${version}`;
  }
  for (const list of ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies']) {
    for (const [name, range] of Object.entries(json[list] ?? {}))
      if ([old, `^${old}`].includes(range) && isPublished(name))
        json[list][name] = range.replace(old, version);
  }
}

function isPublished(name) {
  return (
    /^(@coterie\/|create-coterie$)/.test(name) && existsSync(`packages/${name.replace('@coterie/', '')}`)
  );
}

function editJson(file, change) {
  edit(file, (text) => {
    const json = JSON.parse(text);
    change(json);
    return `${JSON.stringify(json, undefined, 2)}\n`;
  });
}

function edit(file, change) {
  writeFileSync(file, change(readFileSync(file, 'utf8')));
  execFileSync('git', ['add', file]);
}
