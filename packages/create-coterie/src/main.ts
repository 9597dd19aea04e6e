import { parseArgs } from 'node:util';
import { CoterieError } from '@coterie/sdk';
import { describeFullDisk, guardOutput } from '@coterie/sdk/internal';
import { askFor, type Wanted } from './ask.js';
import { generate, describe } from './generate.js';
import { KINDS } from './project.js';

const USAGE = `Usage: create-coterie [${KINDS.join('|')}] [NAME] [options]

Scaffolds a Coterie engine, transport, daemon or service.

      --service N      service number of an engine, 1024 to 65535; default: derived from the name
      --low-level      generate an engine with decorators and fixed layouts, as C programs require
      --directory DIR  output folder; default: named after the package
      --no-encrypt     generate a daemon with unencrypted traffic and no key
  -y, --yes            do not prompt
      --dry-run        list the files without writing them
  -h, --help           print this help and exit`;

/** Runs the program create-coterie and returns its exit code. */
export async function main(args: readonly string[]): Promise<number> {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', unlessUnread);
  guardOutput();
  try {
    const { values, positionals } = parse(args);
    if (values.help) return print(USAGE);
    const wanted = wantedBy(positionals, values);
    const generated = generate({ ...(await askFor(wanted)), dryRun: values['dry-run'] }, process.cwd());
    return print(describe(generated, values['dry-run']));
  } catch (error) {
    const text = error instanceof CoterieError ? `${error.code}: ${error.message}` : describeFullDisk(error);
    if (text === undefined) throw error;
    process.stderr.write(`${text}\n`);
    return 1;
  }
}

/** Ignores that the reader of the output has gone away, as in `... | head -1`. */
function unlessUnread(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

function wantedBy(
  [kind, packageName, ...rest]: readonly string[],
  values: ReturnType<typeof parse>['values'],
): Wanted {
  const known = KINDS.find((each) => each === kind);
  if (kind !== undefined && known === undefined) throw usage(`"${kind}" is not one of ${KINDS.join(', ')}`);
  if (rest.length > 0)
    throw usage(`unexpected argument "${rest.join(' ')}": give one project type and one name`);
  const { service, directory, yes } = values;
  return {
    ...(known === undefined ? {} : { kind: known }),
    ...(packageName === undefined ? {} : { packageName }),
    service: service === undefined ? undefined : Number(service),
    directory,
    yes,
    lowLevel: values['low-level'],
    encrypt: !values['no-encrypt'],
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        service: { type: 'string' },
        directory: { type: 'string' },
        yes: { type: 'boolean', short: 'y', default: false },
        'low-level': { type: 'boolean', default: false },
        'no-encrypt': { type: 'boolean', default: false },
        'dry-run': { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
  } catch (cause) {
    throw usage((cause as Error).message, cause);
  }
}

function usage(message: string, cause?: unknown): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', `${message}\n\n${USAGE}`, { cause });
}

function print(text: string): number {
  process.stdout.write(`${text}\n`);
  return 0;
}
