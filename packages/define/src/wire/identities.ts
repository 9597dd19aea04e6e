/*
 * A call for an end user is this character, the serialised identity, a tab, and the line that it would be otherwise.
 */
const IDENTIFIED = '%';

export function hasIdentity(line: string): boolean {
  return line[0] === IDENTIFIED;
}

export function withIdentity(identity: string | undefined, line: string): string {
  return identity === undefined ? line : `${IDENTIFIED}${identity}\t${line}`;
}

export function identityIn(line: string): string | undefined {
  return hasIdentity(line) ? line.slice(1, line.indexOf('\t')) : undefined;
}

export function withoutIdentity(line: string): string {
  return hasIdentity(line) ? line.slice(line.indexOf('\t') + 1) : line;
}
