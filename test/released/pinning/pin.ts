/**
 * `pin.js NAME [CHECKOUT]` records what a built checkout, by default this one, stores. It adds NAME to the list of
 * releases if that lacks it. `npm version` runs it.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { LIST, pinsOf, releases } from '@coterie/test-support/projects/releases';
import { readFolder, refuseTracesOfMachine, writeArchive } from './archive.js';
import { Build, type Feature } from './build.js';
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
refuseTracesOfMachine(files, build.root);

mkdirSync(pins, { recursive: true });
writeJson(join(pins, 'stored.json'), stored);
writeArchive(join(pins, 'stored.gz'), files);
if (position < 0) writeJson(LIST, [...releases, { name }]);
// The member still runs, with an action that never ends.
process.exit();

function writeJson(file: string, value: unknown): void {
  writeFileSync(file, `${JSON.stringify(value, undefined, 2)}\n`);
}
