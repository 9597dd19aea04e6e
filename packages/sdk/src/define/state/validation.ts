import { attempt } from '../../attempt.js';
import { invalid, resolve } from '../invocation.js';
import { writeValue } from '../values.js';
import type { Version } from '../version.js';
import { KEYED, UNVALIDATED, VALUE } from '../wire.js';

/**
 * Runs the schemas of a call on its caller's node alone, so that all members and replays get the same defaults. Returns its line for
 * a `validated` step.
 * @param outdated a member has a later version, whose fields the schema may not know
 */
export function validate(line: string, version: Version, outdated: boolean): string {
  if (line[0] === KEYED) return invalid('an idempotency key needs an engine with tables');
  if (version.spec.schemas === undefined) return VALUE + line;
  const call = resolve(line, version, 'command', outdated ? 'lossless' : 'schema');
  if (typeof call === 'string') return call;
  // A schema may make what cannot travel, such as an instance of a class.
  return attempt(() => VALUE + writeValue([call.name, ...call.args])) ?? UNVALIDATED + line;
}
