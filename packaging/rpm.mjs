/** Builds RPM packages with rpmbuild. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const ARCHITECTURES = { x64: 'x86_64', arm64: 'aarch64' };

/**
 * @param {import('./build.mjs').Description} description
 * @returns the path of the new file
 */
export function buildRpm(description, { architecture }, { work, folder, output }) {
  const { name, license, summary, anyArchitecture, configuration = [], scripts } = description;
  const machine = anyArchitecture ? 'noarch' : ARCHITECTURES[architecture];
  const tags = {
    Name: name,
    // "~" sorts before the release; "-" is not allowed.
    Version: description.version.replace('-', '~'),
    Release: '1',
    Summary: summary,
    License: license,
    // rpmbuild would search all files for what they need, and find Node.js in each of them.
    AutoReqProv: 'no',
    ...description.rpm,
  };
  const own = join(scripts, 'rpm');
  const spec = [
    // The files are finished: nothing is to be stripped, compressed or divided.
    '%global __os_install_post %{nil}',
    '%global debug_package %{nil}',
    '%global _build_id_links none',
    ...Object.entries(tags).map(([tag, value]) => `${tag}: ${value}`),
    '%description',
    description.description.trim(),
    '%install',
    `cp -a ${folder}/. %{buildroot}`,
    ...(existsSync(own) ? readdirSync(own) : []).flatMap((script) => [
      `%${script}`,
      readFileSync(join(own, script), 'utf8').replaceAll('%', '%%'),
    ]),
    '%files',
    '%defattr(-,root,root)',
    ...owned(folder, '', configuration),
  ];
  const file = join(work, `${name}.spec`);
  writeFileSync(file, `${spec.join('\n')}\n`);
  const options = ['-bb', '--target', `${machine}-linux`, '--define', `_topdir ${join(work, 'rpm')}`];
  const { status, stdout, stderr } = spawnSync('rpmbuild', [...options, file], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`rpmbuild failed with code ${status}:\n${stdout}${stderr}`);
  const [, built] = /^Wrote: (.*\.rpm)$/m.exec(stdout) ?? [];
  const result = join(output, basename(built));
  copyFileSync(built, result);
  return result;
}

/**
 * Lists the files of the package, and the folders that belong to it alone: those with the name of the project, with all that
 * is in them.
 */
function owned(folder, path, configuration) {
  return readdirSync(join(folder, path), { withFileTypes: true }).flatMap((entry) => {
    const inside = `${path}/${entry.name}`;
    if (!entry.isDirectory())
      return [configuration.includes(inside) ? `%config(noreplace) ${inside}` : inside];
    const isOwn = inside.includes('coterie');
    if (isOwn && !configuration.some((file) => file.startsWith(`${inside}/`))) return [inside];
    return [...(isOwn ? [`%dir ${inside}`] : []), ...owned(folder, inside, configuration)];
  });
}
