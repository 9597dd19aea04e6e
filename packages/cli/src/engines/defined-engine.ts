import buffer from 'node:buffer';
import { inspect } from 'node:util';
import { Args, printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import type { EngineAdmin, EngineDescription, EngineInspector } from '@coterie/sdk/define';

const SERVICE_KEY = /^runtime\.services\.([^.]+)\.service_id$/;

export const TABLE_ARGS = {
  engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
  table: Args.string({ description: 'Name of the table', required: true, ignoreStdin: true }),
};

const REFUSALS: Readonly<Record<number, string>> = {
  [CsError.ACCESS]: 'this user may only read, which allows queries but not a look at the rows',
  [CsError.TRY_AGAIN]: 'this node is still loading its data, or building an index',
};

/** @throws CoterieError COTERIE_E_USAGE if the daemon has no such engine from `defineEngine` */
export async function definedEngine(name: string, runDir: string): Promise<EngineDescription> {
  const { describeEngine } = await import('@coterie/sdk/define');
  return describeEngine({ name, service: await serviceNamed(name, runDir) }, { runDir }).catch(
    (error: unknown) => {
      if (error instanceof CoterieError && error.code !== 'COTERIE_E_CLIENT_REQUEST') throw error;
      throw usage(`${name} was not made by defineEngine: use its own client`);
    },
  );
}

/** @throws CoterieError COTERIE_E_USAGE with the reason for a refusal */
export async function inspecting<T>(
  name: string,
  runDir: string,
  look: (inspector: EngineInspector) => Promise<T>,
): Promise<T> {
  const { EngineInspector } = await import('@coterie/sdk/define');
  await using inspector = await EngineInspector.connect(await definedEngine(name, runDir), { runDir });
  return await look(inspector).catch(explained(name));
}

/**
 * As {@link inspecting}.
 * @param stale whether reads accept this node's copy, also without quorum
 */
export async function administering<T>(
  name: string,
  runDir: string,
  work: (admin: EngineAdmin) => Promise<T>,
  { stale = false } = {},
): Promise<T> {
  const { EngineAdmin } = await import('@coterie/sdk/define');
  await using admin = await EngineAdmin.connect(await definedEngine(name, runDir), { runDir, stale });
  return await work(admin).catch(explained(name));
}

function explained(name: string): (error: unknown) => never {
  return (error) => {
    const reason =
      error instanceof ServiceError
        ? REFUSALS[error.csError]
        : error instanceof RangeError
          ? error.message
          : undefined;
    if (reason !== undefined) throw usage(`${name}: ${reason}`);
    // The message may quote users' data.
    const isOfEngine = error instanceof CoterieError && error.code.startsWith('COTERIE_E_CALL_');
    throw isOfEngine ? new CoterieError(error.code, printable(error.message)) : error;
  };
}

/** A whole value, which cannot control a terminal. */
export function textOf(value: unknown, oneLine = false): string {
  // A Buffer ignores `maxArrayLength`, and would show 50 bytes.
  buffer.INSPECT_MAX_BYTES = Infinity;
  const layout = oneLine ? { breakLength: Infinity, compact: true } : {};
  const text = inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null, ...layout });
  return text.split('\n').map(printable).join('\n');
}

export function usage(message: string): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', printable(message));
}

async function serviceNamed(name: string, runDir: string): Promise<number> {
  const names: string[] = [];
  for (const [key, { value }] of await readKeys(runDir, ['runtime.services.'])) {
    const [, found] = SERVICE_KEY.exec(key) ?? [];
    if (found === name) return Number(value);
    if (found !== undefined) names.push(found);
  }
  throw usage(`the daemon has no engine "${name}": it has ${names.join(', ')}`);
}
