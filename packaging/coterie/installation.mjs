import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../scripts/build/ready.mjs';
import { progress } from '../progress.mjs';

let made;

/**
 * The folder of a daemon with all plugins of this repository, installed as npm installs them from the registry, in the versions
 * of package-lock.json. It lasts as long as this process.
 * @param plugins the folder of the project with which administrators add plugins
 */
export function installation({ plugins }) {
  made ??= install(plugins);
  return made;
}

function install(plugins) {
  const work = mkdtempSync(join(tmpdir(), 'coterie-installation-'));
  process.once('exit', () => rmSync(work, { recursive: true, force: true }));
  const npm = (folder, ...args) =>
    execFileSync('npm', args, { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });

  const tarballs = join(work, 'tarballs');
  mkdirSync(tarballs);
  progress('packing the workspaces');
  npm(root, 'pack', '--silent', '--workspace', 'packages', '--pack-destination', tarballs);

  const project = join(work, 'project');
  mkdirSync(project);
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const json = {
    private: true,
    description: 'The daemon of this machine',
    dependencies,
    coterie: { project: plugins },
  };
  writeFileSync(join(project, 'package.json'), `${JSON.stringify(json, undefined, 2)}\n`);
  copyFileSync(join(root, 'package-lock.json'), join(project, 'package-lock.json'));
  // Nodes do not need the simulated cluster, an optional dependency.
  const files = readdirSync(tarballs).filter((name) => !name.startsWith('coterie-testkit-'));
  const options = [
    '--no-save',
    '--omit=dev',
    '--omit=optional',
    '--ignore-scripts',
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
  ];
  progress('installing them with their dependencies');
  npm(project, 'install', '--silent', ...options, ...files.map((name) => join(tarballs, name)));
  // Packages of others bring what only their developers need. Templates have tests because the projects have them.
  const development = ['test', '*.map', '.eslintrc*', '.npmignore', '.gitattributes'];
  const named = development.flatMap((name) => ['-o', '-name', name]).slice(1);
  const outsideTemplates = [project, '-name', 'templates', '-prune', '-o'];
  execFileSync('find', [...outsideTemplates, '(', ...named, ')', '-prune', '-exec', 'rm', '-r', '{}', '+']);
  // Nothing starts their command-line tools.
  const foreign = ['-name', '*.js', '!', '-path', '*coterie/bin/*', '!', '-path', '*/@coterie/*'];
  execFileSync('find', [project, '-type', 'f', ...foreign, '-exec', 'chmod', 'a-x', '{}', '+']);
  // Both have paths of this machine.
  for (const lock of ['package-lock.json', 'node_modules/.package-lock.json']) rmSync(join(project, lock));
  return project;
}
