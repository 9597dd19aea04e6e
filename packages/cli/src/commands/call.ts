import { Args, DaemonCommand, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { definedEngine, textOf, usage } from '../engines/defined-engine.js';

export default class Call extends DaemonCommand {
  static override summary = 'Call a command or a query of an engine, and print the result';
  static override description =
    'For engines made by defineEngine. An argument that is valid JSON is taken as such, and any other as a string: write \'"7"\' for the string 7. An integer that a double would round is refused. With --json, a Map becomes a list of pairs, a Set a list, a bigint a string, and bytes base64.';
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
    const { parsePlainJson, toPlainJson, use } = await import('@coterie/sdk/define');
    const engine = await definedEngine(args.engine, runDir);
    const methods = [...engine.commands, ...engine.queries];
    if (args.method === undefined || !methods.includes(args.method)) {
      const what = args.method === undefined ? 'needs a method' : `has no method "${args.method}"`;
      throw usage(`${args.engine} ${what}: it has ${methods.join(', ')}`);
    }
    const values = (argv as string[]).slice(2).map((word) => valueOf(word, parsePlainJson));
    const arity = engine.arity[args.method] ?? 0;
    if (values.length < arity) {
      const hint = 'write undefined for one that is optional';
      throw usage(`${args.engine} ${args.method} takes ${arity} arguments, not ${values.length}: ${hint}`);
    }
    await using client = use(engine, { runDir });
    const result: unknown = await client.call(args.method, ...values).catch((error: unknown) => {
      // The message is the handler's, and may quote users' data.
      throw error instanceof CoterieError && !this.jsonEnabled()
        ? new CoterieError(error.code, printable(error.message))
        : error;
    });
    if (result !== undefined) this.log(typeof result === 'string' ? printable(result) : textOf(result));
    return { result: JSON.parse(toPlainJson(result)) as unknown };
  }
}

function valueOf(word: string, parse: (text: string) => unknown): unknown {
  try {
    return parse(word);
  } catch (error) {
    if (error instanceof RangeError) throw usage(error.message);
    return word === 'undefined' ? undefined : word;
  }
}
