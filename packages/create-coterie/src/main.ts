import { parseArgs } from 'node:util';
import { CoterieError } from '@coterie/sdk';
import { askFor, type Wanted } from './ask.js';
import { generate, type Generated } from './generate.js';
import { KINDS } from './project.js';

const USAGE = `Usage: create-coterie [${KINDS.join('|')}] [NAME] [options]

Writes an engine, a transport or a daemon of Coterie to begin with.

      --service N      number of an engine's service, 1024 to 65535; one follows from the name
      --low-level      an engine with decorators and fixed layouts, as programs in C need it
      --directory DIR  where the files go; a folder by the name
      --no-encrypt     a daemon whose nodes talk in clear, without a key
  -y, --yes            ask nothing
      --dry-run        say what would be written, and write nothing
  -h, --help           print this and exit`;

/** Runs the program create-coterie and returns its exit code. */
export async function main(args: readonly string[]): Promise<number> {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', unlessUnread);
  try {
    const { values, positionals } = parse(args);
    if (values.help) return print(USAGE);
    const wanted = wantedBy(positionals, values);
    const generated = generate({ ...(await askFor(wanted)), dryRun: values['dry-run'] }, process.cwd());
    return print(describe(generated, values['dry-run']));
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    process.stderr.write(`${error.code}: ${error.message}\n`);
    return 1;
  }
}

/** Ignores that the reader of the output has gone away, as in `... | head -1`. */
function unlessUnread(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

/** Lists the files that were written, and the next commands for the user. */
export function describe({ project, files, next }: Generated, dryRun: boolean): string {
  const list = files.map((path) => `  ${path}`).join('\n');
  if (dryRun) return `${project.directory} would get\n${list}`;
  return `${project.directory} has\n${list}\n\nNext:\n${next.map((line) => `  ${line}`).join('\n')}`;
}

function wantedBy(
  [kind, packageName, ...rest]: readonly string[],
  values: ReturnType<typeof parse>['values'],
): Wanted {
  const known = KINDS.find((each) => each === kind);
  if (kind !== undefined && known === undefined) throw usage(`"${kind}" is none of ${KINDS.join(', ')}`);
  if (rest.length > 0) throw usage(`"${rest.join(' ')}" is too much: one kind, one name`);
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
