import { inspect } from 'node:util';
import { Args, DaemonCommand, printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { CoterieError } from '@coterie/sdk';

const SERVICE_KEY = /^runtime\.services\.([^.]+)\.service_id$/;

export default class Call extends DaemonCommand {
  static override summary = 'Call a command or a query of an engine, and print the result';
  static override description =
    'For engines made by defineEngine. An argument that is valid JSON is taken as such, and any other as a string: write \'"7"\' for the string 7. With --json, a Map becomes a list of pairs, a Set a list, a bigint a string, and bytes base64.';
  static override usage = 'call ENGINE METHOD [VALUES...] [--node ID | --run-dir FOLDER] [--json]';
  static override examples = ['<%= config.bin %> call limiter take client-7 100 60000'];
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
    method: Args.string({ description: 'Name of a command or of a query', ignoreStdin: true }),
  };

  async run(): Promise<{ result: unknown }> {
    const { args, argv, flags } = await this.parse(Call);
    const runDir = this.runDir(flags);
    const { describeEngine, use } = await import('@coterie/sdk/define');
    const service = await serviceNamed(args.engine, runDir);
    const engine = await describeEngine({ name: args.engine, service }, { runDir }).catch(
      (error: unknown) => {
        if (error instanceof CoterieError && error.code !== 'COTERIE_E_CLIENT_REQUEST') throw error;
        throw usage(`${args.engine} was not made by defineEngine: use its own client`);
      },
    );
    const methods = [...engine.commands, ...engine.queries];
    if (args.method === undefined || !methods.includes(args.method)) {
      const what = args.method === undefined ? 'needs a method' : `has no method "${args.method}"`;
      throw usage(`${args.engine} ${what}: it has ${methods.join(', ')}`);
    }
    const values = (argv as string[]).slice(2).map(valueOf);
    const arity = engine.arity[args.method] ?? 0;
    if (values.length < arity) {
      const hint = 'write undefined for one that is optional';
      throw usage(`${args.engine} ${args.method} takes ${arity} arguments, not ${values.length}: ${hint}`);
    }
    await using client = use(engine, { runDir });
    const result: unknown = await client.call(args.method, ...values);
    if (result !== undefined) this.log(textOf(result));
    return { result: JSON.parse(JSON.stringify(result ?? null, asJson)) as unknown };
  }
}

/** @throws CoterieError COTERIE_E_USAGE if the daemon has no such engine */
async function serviceNamed(name: string, runDir: string): Promise<number> {
  const names: string[] = [];
  for (const [key, { value }] of await readKeys(runDir, ['runtime.services.'])) {
    const [, found] = SERVICE_KEY.exec(key) ?? [];
    if (found === name) return Number(value);
    if (found !== undefined) names.push(found);
  }
  throw usage(`the daemon has no engine "${name}": it has ${names.join(', ')}`);
}

function valueOf(word: string): unknown {
  try {
    return JSON.parse(word);
  } catch {
    return word === 'undefined' ? undefined : word;
  }
}

function textOf(result: unknown): string {
  if (typeof result === 'string') return printable(result);
  return inspect(result, { depth: null, maxArrayLength: null, maxStringLength: null });
}

function asJson(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // A Buffer has been through its toJSON already.
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString('base64');
  if (value instanceof Map || value instanceof Set) return [...(value as Iterable<unknown>)];
  return typeof value === 'bigint' ? `${value}` : value;
}

function usage(message: string): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', printable(message));
}
