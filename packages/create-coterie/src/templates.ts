import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serviceOf } from '@coterie/sdk/define';
import { KEY, className, tarball, variableName, type Project } from './project.js';
import { shellWord } from './shell-word.js';

/** A file of the project, with its path in the folder. */
export interface File {
  readonly path: string;
  readonly text: string;
}

/**
 * The templates are inside the package once it is packed, and at the root of the repository before that. There, a copy
 * in the package is one that npm is packing, or an old one.
 */
const isPacked = !existsSync(new URL('../src', import.meta.url));
export const TEMPLATES: string = fileURLToPath(
  new URL(isPacked ? '../templates' : '../../../templates', import.meta.url),
);

/** This file is among the templates if the package was packed for a registry. */
export const PUBLISHED = 'published';

/** The version of the packages that a project starts with. They are released together with this package. */
const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as {
  version: string;
};

/** The files of the template for this kind of project, with the names filled in. */
export function filesOf(project: Project): readonly File[] {
  const root = join(
    TEMPLATES,
    project.kind === 'engine' && !project.lowLevel ? 'engine-short' : project.kind,
  );
  const fill = filler(project);
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(root.length + 1))
    .sort()
    .map((path) => ({ path: fill(named(path)), text: fill(readFileSync(join(root, path), 'utf8')) }));
}

/** npm does not put files called .gitignore into a package, so the template has another name. */
function named(path: string): string {
  return path.replace(/(^|\/)gitignore$/, '$1.gitignore');
}

function filler(project: Project): (text: string) => string {
  const { name, packageName, service } = project;
  const values: Readonly<Record<string, string>> = {
    name,
    version,
    package: packageName,
    Name: className(name),
    variable: variableName(name),
    // A percent sign begins a specifier, see systemd.unit(5). Blanks and quotes need no escape in this setting.
    workingDirectory: project.directory.replaceAll('%', '%%'),
    unit: shellWord(join(project.directory, `${name}.service`)),
    service: `${service}`,
    serviceLine: service === serviceOf(name) ? '' : `\n  service: ${service},`,
    folder: basename(project.directory),
    tarball: tarball(packageName, '0.1.0'),
    protection: protection(project).join('\n  '),
  };
  return (text) => text.replace(/__([A-Za-z]+)__/g, (mark, key: string) => values[key] ?? mark);
}

/** The settings of a daemon's section `totem` for the encryption of packets. */
function protection({ encrypt, directory }: Project): string[] {
  if (!encrypt) {
    return [
      '# Packets are not encrypted, so the network between the nodes must be trusted.',
      'crypto_cipher: none',
    ];
  }
  return [
    '# Packets between the nodes are encrypted. Every node needs the same key.',
    'crypto_cipher: aes256',
    'crypto_hash: sha256',
    `keyfile: ${join(directory, KEY)}`,
  ];
}
