import { execFile } from 'node:child_process';
import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { release, tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { DaemonCommand, printable, unlessHung } from '@coterie/cli-kit';
import { historyFilesAt, stateDir, stateFolders } from '@coterie/engine-history/internal/cli';
import { CoterieError } from '@coterie/sdk';
import { Args, Flags } from '@oclif/core';
import { makeFolderSync } from '@coterie/sdk/internal';
import { configurationOf } from '../doctor/configuration-file.js';
import { pluginProject } from '../plugins/project.js';
import { cleaned, withoutSecrets } from '../report/configuration.js';
import { readStatusKeys } from '../status/read-status-keys.js';

const run = promisify(execFile);

/** Milliseconds that each of the other commands may take. */
const TIMEOUT = 60_000;
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
/** How far back the histories of the other nodes go. */
const RECENT = '7d';
/** The folder in the archive. */
const FOLDER = 'coterie-report';

export default class Report extends DaemonCommand {
  static override summary = 'Collect diagnostics for a bug report into one archive, without keys and secrets';
  static override description =
    'The archive contains this node\'s history, the histories and logs of the nodes that respond, the configuration without its secrets, the version numbers, and the output of "coterie doctor" and "coterie status". Review the archive before you share it, because it contains the names and addresses of your nodes.';
  static override enableJsonFlag = true;
  static override examples = ['<%= config.bin %> report report.tar.gz'];
  static override args = {
    file: Args.string({ description: 'Archive to create, in tar.gz format', required: true }),
  };
  static override flags = {
    config: Flags.string({
      char: 'c',
      summary: 'Configuration file; default: as for coterie doctor',
      helpValue: 'FILE',
    }),
    'state-dir': stateDir,
  };
  protected override readOnly = true;

  async run(): Promise<{ file: string; parts: string[] }> {
    const { args, flags } = await this.parse(Report);
    const file = resolve(args.file);
    if (existsSync(file)) throw new CoterieError('COTERIE_E_USAGE', `${file} already exists`);
    const runDir = this.runDir(flags);
    // status.json has the reason if the daemon does not answer.
    const keys = await unlessHung(runDir, () => readStatusKeys(runDir)).catch(() => undefined);
    const found = configurationOf(pluginProject(), flags.node, keys);
    const config = flags.config ?? found.file;
    const name = flags.config === undefined && found.node !== undefined ? ['--name', found.node] : [];
    const { text, secrets } = await this.configuration(config);
    const where = ['--run-dir', runDir];
    const { platform, arch, version } = process;
    const versions = { coterie: this.config.version, node: version, platform, arch, kernel: release() };
    const parts: Record<string, string> = {
      'versions.json': `${JSON.stringify(versions)}\n`,
      'corosync.conf': text,
      'status.json': await said('status', '--json', ...where),
      'histories.json': await said('history', '--all', '--json', '--since', RECENT, ...where),
      'logs.jsonl': await said('logs', '--json', ...where),
      'doctor.json': withoutQuotes(await said('doctor', '--json', '-c', config, ...name, ...where)),
    };
    const [state] = await stateFolders(flags['state-dir'], flags.node);
    for (const path of await historyFilesAt(state).catch(() => []))
      parts[join('history', basename(path))] = readFileSync(path, 'utf8');
    for (const name of Object.keys(parts)) parts[name] = cleaned(parts[name]!, secrets);
    await pack(file, parts);
    this.log(`${printable(file)} has ${Object.keys(parts).length} parts. Review it before you share it.`);
    return { file, parts: Object.keys(parts) };
  }

  private async configuration(file: string) {
    // "--help" imports every command, and would be slow with the executive.
    const { parseCorosyncConf, textOf } = await import('@coterie/config');
    let text: string;
    try {
      // The parser skips lines with NUL characters, but the secrets in those lines have to be found too.
      text = textOf(readFileSync(file)).text.replaceAll('\0', '');
    } catch (error) {
      return { text: `cannot be read: ${(error as Error).message}\n`, secrets: [] };
    }
    return withoutSecrets(text, parseCorosyncConf({ file, text }).root);
  }
}

/** What another command prints, also if it finds problems. */
async function said(...args: readonly string[]): Promise<string> {
  const options = { timeout: TIMEOUT, maxBuffer: MAX_OUTPUT_BYTES };
  try {
    return (await run(process.execPath, [process.argv[1]!, ...args], options)).stdout;
  } catch (error) {
    const { stdout = '', message } = error as Error & { stdout?: string };
    return stdout === '' ? `${message}\n` : stdout;
  }
}

/** Problems of the configuration quote the file, perhaps a part of a key. Their codes and lines say enough. */
function withoutQuotes(doctor: string): string {
  return doctor.replace(
    /"what": ?"((?:[^"\\]|\\.)*?)(:\d+)?: (error|warning): (?:[^"\\]|\\.)*\[(COTERIE_[EW]_CONFIG_\w+)\]"/g,
    '"what": "$1$2: $3 [$4]"',
  );
}

async function pack(file: string, parts: Readonly<Record<string, string>>): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'coterie-report-'));
  try {
    const folder = join(work, FOLDER);
    makeFolderSync(join(folder, 'history'));
    for (const [name, text] of Object.entries(parts)) writeFileSync(join(folder, name), text);
    const packed = join(work, 'report');
    await run('tar', ['-czf', packed, '-C', work, FOLDER]);
    chmodSync(packed, 0o600);
    copyFileSync(packed, file, constants.COPYFILE_EXCL);
  } catch (cause) {
    throw new CoterieError('COTERIE_E_USAGE', `cannot write ${file}: ${(cause as Error).message}`, { cause });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
