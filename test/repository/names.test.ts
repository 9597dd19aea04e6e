import assert from 'node:assert/strict';
import { files, text } from '@coterie/test-support/sources';

/** What corosync and the first release have fixed by name. */
const FROZEN = 'packages/config/src/compatibility.ts';

/** These are also words of the executive itself: the verdict on a ring, and a folder of the daemon's state. */
const ALSO_CONCEPTS = ['quorum', 'history'];

interface Manifest {
  readonly kind?: string;
  readonly name: string;
  readonly transports?: readonly string[] | object;
}

const manifests = files(/^packages\/[^/]+\/package\.json$/).flatMap(
  (path) => (JSON.parse(text(path)) as { coterie?: Manifest }).coterie ?? [],
);
const engines = manifests.filter(({ kind }) => kind === 'engine').map(({ name }) => name);
const transports = manifests.flatMap(({ transports = [] }) =>
  Array.isArray(transports) ? (transports as string[]) : Object.keys(transports),
);

/** Finds names that are a whole string, and transports in identifiers. Comments and sentences may mention them. */
function namesIn(source: string, wanted: readonly string[]): string[] {
  const code = source.replace(/\/\*[^]*?\*\/|(?<=^|\s)\/\/.*/g, '');
  const strings = /'(?:\\.|[^'\n])*'|"(?:\\.|[^"\n])*"|`[^`]*`/g;
  const words = code.replace(strings, '').split(/[^A-Za-z_]+|(?<=[a-z])(?=[A-Z])/);
  return [
    ...(code.match(strings) ?? []).filter((string) => wanted.includes(string.slice(1, -1))),
    ...words.filter((word) => transports.includes(word.toLowerCase())),
  ];
}

const names = [...engines, ...transports];

describe('the executive and the configuration', () => {
  it('know no transport and no engine by name', () => {
    const found = files(/^packages\/(core|config)\/src\/.*\.ts$/)
      .filter((path) => path !== FROZEN)
      .flatMap((path) => {
        const wanted = path.startsWith('packages/core/')
          ? names.filter((name) => !ALSO_CONCEPTS.includes(name))
          : names;
        return namesIn(text(path), wanted).map((name) => `${path}: ${name}`);
      });
    assert.deepEqual(found, []);
  });

  it('would be caught if they did', () => {
    for (const line of [
      "name === 'udpu'",
      'settings.knet?.links',
      'const { knet } = settings',
      "has('cpg')",
      'knetLinks(totem)',
    ])
      assert.equal(namesIn(line, names).length, 1, line);
  });
});
