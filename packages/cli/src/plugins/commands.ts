import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  addedProject,
  choicesOf,
  findPackage,
  type InstalledPackage,
  installedPackages,
  packageFiles,
  projectAround,
  readPackageJson,
} from '@coterie/core/project';
import { CoterieError } from '@coterie/sdk';
import type { Interfaces } from '@oclif/core';
import '../errors.js';

/** A package with commands. None of its code has run. */
export interface CommandSource {
  readonly name: string;
  readonly root: string;
  readonly pjson: Interfaces.PJSON;
  /** The folder of the commands, relative to `root`. */
  readonly target: string;
  /** The commands and topics that it owns: the words that can follow `coterie`. */
  readonly words: readonly string[];
}

export interface CommandSources {
  /** The CLI itself is the first. */
  readonly sources: readonly CommandSource[];
  readonly problems: readonly CoterieError[];
}

const cli = join(import.meta.dirname, '..', '..');
/** The path of a command, with the word that it begins with: `lock.js`, `sam/run.js`. */
const COMMAND = /^([a-z][a-z0-9-]*)(?:\/.+)?\.[cm]?js$/;

/**
 * Finds the packages with commands: the CLI, the plugins that it depends on, and those of the project. The first that
 * has a word keeps it, so only a plugin that the project has chosen as a replacement changes what an existing command
 * does.
 * @param folder where to look for a project; undefined: only the CLI's defaults
 * @param wanted the search ends at the package that has this word
 */
export function commandSources(folder: string | undefined, wanted?: string): CommandSources {
  const sources: CommandSource[] = [];
  const problems: CoterieError[] = [];
  const owners = new Map([['help', 'coterie itself']]);
  const seen = new Set<string>();
  for (const { packageName: name, directory: root, json, distrust } of candidates(folder)) {
    const target = root === cli ? './dist/commands' : (json?.coterie as { commands?: unknown })?.commands;
    if (typeof target !== 'string' || seen.has(name)) continue;
    seen.add(name);
    if (distrust !== undefined) {
      problems.push(unusable(name, `its commands are ignored: ${distrust}`));
      continue;
    }
    const words: string[] = [];
    try {
      for (const word of wordsIn(join(root, target))) {
        const owner = owners.get(word);
        if (owner === undefined) words.push(word);
        else problems.push(unusable(name, `its command "${word}" is ignored: ${owner} has one of that name`));
      }
    } catch (error) {
      problems.push(unusable(name, 'its commands cannot be read', error));
    }
    for (const word of words) owners.set(word, name);
    sources.push({ name, root, pjson: json as Interfaces.PJSON, target, words });
    if (wanted !== undefined && words.includes(wanted)) break;
  }
  return { sources, problems };
}

export function unusable(packageName: string, what: string, cause?: unknown): CoterieError {
  const why = cause === undefined ? '' : `: ${cause instanceof Error ? cause.message : String(cause)}`;
  return new CoterieError('COTERIE_E_PLUGIN_COMMAND', `${packageName}: ${what}${why}`, { cause });
}

/**
 * Why the CLI must not run code of this project unasked; undefined if it may. Anybody can put a package.json into /tmp,
 * and root may type `coterie --help` there.
 */
export function distrustOf(project: string): string | undefined {
  const file = join(project, 'package.json');
  const owner = lstatSync(file, { throwIfNoEntry: false })?.uid;
  const trusted = owner === 0 || owner === process.getuid?.() || project === installation();
  return trusted ? undefined : `${file} belongs to another user`;
}

/** The project that has the CLI among its dependencies. */
function installation(): string {
  return projectAround('/');
}

function* candidates(
  folder: string | undefined,
): Generator<InstalledPackage & { distrust?: string | undefined }> {
  const projects = folder === undefined ? [] : [...new Set([installation(), projectAround(folder)])];
  const replaced = projects.flatMap((project) =>
    distrustOf(project) === undefined ? replacedIn(project) : [],
  );
  for (const project of [cli, ...projects]) {
    const distrust = project === cli ? undefined : distrustOf(project);
    for (const found of withDependencies(project))
      if (!replaced.includes(found.packageName)) yield { ...found, distrust };
  }
}

/**
 * The plugins whose replacements have commands of their own. The others keep theirs, because a fork speaks their
 * protocol.
 */
function replacedIn(project: string): string[] {
  return Object.entries(choicesOf(project, packageFiles).choices.replace).flatMap(([old, by]) => {
    const folder = findPackage(by, addedProject(project, packageFiles) ?? project, packageFiles);
    const manifest = folder === undefined ? undefined : readPackageJson(folder, packageFiles)?.coterie;
    return (manifest as { commands?: unknown } | undefined)?.commands === undefined ? [] : old;
  });
}

/** A project may be a plugin itself, whose author wants to try its commands. */
function* withDependencies(directory: string): Generator<InstalledPackage> {
  const json = readPackageJson(directory, packageFiles);
  if (typeof json?.name === 'string') yield { packageName: json.name, directory, json };
  for (const found of installedPackages(directory, packageFiles)) if (!('code' in found)) yield found;
}

function wordsIn(folder: string): Set<string> {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return new Set(paths.flatMap((path) => COMMAND.exec(path)?.[1] ?? []));
}
