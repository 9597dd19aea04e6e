import { Args, DaemonCommand, Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { withTypes } from '@coterie/sdk/portable';
import { administering, definedEngine, textOf, usage } from '../engines/defined-engine.js';

export default class Call extends DaemonCommand {
  static override summary = 'Call a command or a query of an engine, and print the result';
  static override description =
    'Works with engines that were created with defineEngine. Each argument is parsed as JSON if it is valid JSON, and is otherwise passed as a string. To pass the string 7, write \'"7"\'. For a Date, use the notation of "coterie export": \'{"$":"Date","v":"2030-01-31T12:00Z"}\'. The command refuses an integer that a JavaScript number cannot represent exactly. With --json, a Map in the result is printed as a list of pairs, a Set as a list, a bigint as a string, and bytes as base64.';
  static override usage =
    'call ENGINE METHOD [VALUES...] [--internal] [--node ID | --run-dir FOLDER] [--json]';
  static override examples = ['<%= config.bin %> call limiter take client-7 100 60000'];
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
    method: Args.string({ description: 'Name of a command or of a query', ignoreStdin: true }),
  };
  static override flags = {
    internal: Flags.boolean({
      summary:
        'Run a command from the "internal" section of the engine\'s definition, which clients cannot call. You must be root or the user who runs the node. The node logs the call',
    }),
  };

  async run(): Promise<{ result: unknown }> {
    const { args, argv, flags } = await this.parse(Call);
    const runDir = this.runDir(flags);
    const { parsePlainJson, toPlainJson, use } = await import('@coterie/sdk/define');
    const engine = await definedEngine(args.engine, runDir);
    const { method } = args;
    const words = (argv as string[]).slice(2);
    const valuesFor = (methods: readonly string[], arity: Readonly<Record<string, number>>): unknown[] => {
      const kind = flags.internal ? 'internal command' : 'method';
      if (method === undefined || !methods.includes(method)) {
        const what =
          method === undefined
            ? `needs ${flags.internal ? 'an' : 'a'} ${kind}`
            : `has no ${kind} "${method}"`;
        throw usage(`${args.engine} ${what}: it has ${methods.join(', ') || 'none'}`);
      }
      if (words.length < (arity[method] ?? 0)) {
        const hint = 'write undefined for one that is optional';
        throw usage(
          `${args.engine} ${method} takes ${arity[method]} arguments, not ${words.length}: ${hint}`,
        );
      }
      return words.map((word) => valueOf(word, parsePlainJson));
    };
    await using client = use(engine, { runDir });
    const called = flags.internal
      ? administering(args.engine, runDir, async (admin) => {
          const { internal } = await admin.schema();
          return admin.run(method!, ...valuesFor(Object.keys(internal), internal));
        })
      : client.call(method!, ...valuesFor([...engine.commands, ...engine.queries], engine.arity));
    const result: unknown = await called.catch((error: unknown) => {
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
    return withTypes(parse(word));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw usage((error as Error).message);
    return word === 'undefined' ? undefined : word;
  }
}
