import { attempt } from '@coterie/contract';
import { invalid, resolve } from '../../handlers/invocation.js';
import { writeValue } from '../../wire/values.js';
import type { Version } from '../../definition/version.js';
import { decodeCommand, type CheckedCommand } from '../../wire/index.js';

/**
 * Runs the schemas of a call on its caller's node alone, so that all members and replays get the same
 * defaults.
 * @param outdated whether a member has a later version, whose fields the schema may not know
 */
export function validate(line: string, version: Version, outdated: boolean): CheckedCommand {
  if (decodeCommand(line).kind !== 'plain')
    return { kind: 'refused', answer: invalid('an idempotency key needs an engine with tables') };
  if (version.spec.schemas === undefined) return { kind: 'validated', call: line };
  const call = resolve(line, version, 'command', outdated ? 'lossless' : 'schema');
  if (typeof call === 'string') return { kind: 'refused', answer: call };
  // A schema may return a value that cannot be serialised, such as an instance of a class.
  const validated = attempt(() => writeValue([call.name, ...call.args]));
  return validated === undefined
    ? { kind: 'unvalidated', call: line }
    : { kind: 'validated', call: validated };
}
