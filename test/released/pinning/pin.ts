/**
 * `pin.js NAME [CHECKOUT]` records what a built checkout, by default this one, exports and stores. It adds NAME to the list of
 * releases if that lacks it. `npm version` runs it.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { homedir, hostname, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { LIST, pinsOf, readPin, releases } from '@coterie/test-support/projects/releases';
import { readFolder, writeArchive, type Files } from './archive.js';
import { Build, type Feature } from './build.js';
import { pinClient } from './client.js';
import { added, exportsOf, type Exports } from './exports.js';
import { formatsOf, type Formats } from './formats.js';
import { writeDaemonState } from './write-daemon.js';
import { writeMemberState, type Answers } from './write-member.js';

/** The file `stored.json` of a release, which describes its `stored.gz`. */
export interface Stored {
  readonly features: readonly Feature[];
  readonly answers?: Answers;
  readonly formats?: Formats;
}

const [name, checkout = ROOT] = process.argv.slice(2) as [string, string?];
const pins = pinsOf({ name });
if (existsSync(pins)) throw new Error(`${name} is pinned already`);
const build = new Build(resolve(checkout));
const { features } = build;
const position = releases.findIndex((release) => release.name === name);
const earlier = position < 0 ? releases : releases.slice(0, position);

const exported = added(
  await exportsOf(build.root),
  earlier.map((release) => readPin<Exports>(release, 'exports.json')),
);
const folder = temporaryFolder('coterie-pin-');
await writeDaemonState(build, join(folder, 'daemon'));
const stored: Stored = {
  features,
  ...(features.includes('tables') && { formats: await formatsOf(build) }),
  ...(features.includes('durable') && {
    answers: await writeMemberState(build, join(folder, 'member'), join(folder, 'backup')),
  }),
};
const files = readFolder(folder);
refuseTracesOfMachine(files);

mkdirSync(pins, { recursive: true });
writeJson(join(pins, 'exports.json'), exported);
writeJson(join(pins, 'stored.json'), stored);
writeArchive(join(pins, 'stored.gz'), files);
await pinClient(build, pins);
if (position < 0) writeJson(LIST, [...releases, { name }]);
// The member still runs, with an action that never ends.
process.exit();

function writeJson(file: string, value: unknown): void {
  writeFileSync(file, `${JSON.stringify(value, undefined, 2)}\n`);
}

function refuseTracesOfMachine(all: Files): void {
  const traces = [`${build.root}/`, `${tmpdir()}/`, `${homedir()}/`, `"${hostname()}"`];
  for (const [path, bytes] of Object.entries(all))
    for (const trace of traces) if (bytes.includes(trace)) throw new Error(`${path} contains ${trace}`);
}
