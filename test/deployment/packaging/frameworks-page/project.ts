import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '@coterie/sdk';
import { temporaryFolder, until } from '@coterie/test-support';
import { endingWithParent } from '@coterie/test-support/launch';
import { MemberProgram } from '@coterie/test-support/members/member-program';
import { text } from '@coterie/test-support/sources';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';

const PAGE = 'docs/building/frameworks.md';
const COMMAND_TIMEOUT_MS = 600_000;

/** Switches off the telemetry of the frameworks, and the installation scripts of their packages. */
const QUIET = {
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  NO_COLOR: '1',
  npm_config_audit: 'false',
  npm_config_ignore_scripts: 'true',
  npm_config_prefer_offline: 'true',
  npm_config_yes: 'true',
};

function listingsIn(heading: string): { language: string; code: string }[] {
  const sections = text(PAGE).split(/^## /m);
  const section = sections.find((each) => each.startsWith(`${heading}\n`)) ?? assert.fail(heading);
  return Array.from(section.matchAll(/^```(\w+)\n([^]*?)^```$/gm), ([, language, code]) => ({
    language: language!,
    code: code!,
  }));
}

/** Returns the shell listing of a section of the page that contains these words. */
export function commandsOf(heading: string, words: string): string {
  const found = listingsIn(heading).find(({ language, code }) => language === 'sh' && code.includes(words));
  return found?.code ?? assert.fail(`the section "${heading}" has no command with "${words}"`);
}

/** The project of a reader who follows the page on frameworks, and has only the tarball of a release. */
export class Project {
  /** Contains the project's folder, and whatever must outlive a build. */
  readonly parent: string = temporaryFolder('coterie-frameworks-');
  readonly folder: string = join(this.parent, 'site');
  private readonly programs: MemberProgram[] = [];

  /** Installs Coterie, and writes the files that all setups share. */
  async addSharedFiles(): Promise<void> {
    const tarball = releaseTarball();
    copyFileSync(tarball, join(this.folder, basename(tarball)));
    await this.run(commandsOf('The shared files', 'npm install'));
    this.copyListings('The shared files');
  }

  /** Writes all files of a section of the page, and applies its diffs. */
  copyListings(heading: string): void {
    for (const { language, code } of listingsIn(heading).filter(({ language }) => language !== 'sh')) {
      const [, file] = /^\/\/ (\S+)\n/.exec(code) ?? assert.fail(`a listing names no file:\n${code}`);
      if (language !== 'diff') this.write(file!, code);
      else
        for (const [, before, after] of code.matchAll(/^-(.*\n)((?:\+.*\n)+)/gm))
          this.edit(file!, before!, after!.replace(/^\+/gm, ''));
    }
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8');
  }

  write(file: string, content: string | object): void {
    mkdirSync(dirname(join(this.folder, file)), { recursive: true });
    writeFileSync(join(this.folder, file), typeof content === 'string' ? content : JSON.stringify(content));
  }

  /** Replaces text in a file. Returns a function that restores the file. */
  edit(file: string, before: string, after: string): () => void {
    const original = this.read(file);
    assert.ok(original.includes(before), `${file} lacks ${before}`);
    this.write(
      file,
      original.replace(before, () => after),
    );
    return () => this.write(file, original);
  }

  /** Starts shell commands. Signals reach the program itself if they begin with `exec`. */
  start(commands: string, variables: NodeJS.ProcessEnv = {}, cwd: string = this.folder): MemberProgram {
    const env = {
      ...process.env,
      ...QUIET,
      PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
      COTERIE_RUN_DIR: join(this.parent, 'run'),
      ...variables,
    };
    const [file, ...args] = endingWithParent('bash', '-ec', commands);
    const child = spawn(file, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.programs.push(new MemberProgram(child));
    return this.programs.at(-1)!;
  }

  /** Runs shell commands that have to succeed, and returns their output. */
  async run(commands: string, variables?: NodeJS.ProcessEnv, cwd?: string): Promise<string> {
    const program = this.start(commands, variables, cwd);
    await until(
      () => program.end !== undefined,
      () => `the end of ${commands}:\n${program.said}`,
      COMMAND_TIMEOUT_MS,
    );
    assert.equal(program.end, 0, program.said);
    return program.said;
  }

  async killPrograms(): Promise<void> {
    for (const program of this.programs.splice(0).filter(({ end }) => end === undefined)) {
      attempt(() => process.kill(-program.child.pid!, 'SIGKILL'));
      await program.ended();
    }
  }

  async remove(): Promise<void> {
    await this.killPrograms();
    rmSync(this.parent, { recursive: true, force: true, maxRetries: 3 });
  }
}
