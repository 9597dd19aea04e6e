/*
 * What sealing and opening packets with aes256 and sha256 costs, in seconds of processor time for each GB: Coterie's
 * addon, and libknet, whose runs with and without a cipher are compared. Needs root and Debian's libknet-dev and gcc.
 *
 * usage: npm run bench -- sealing [SECONDS]
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openSealer, sealerKind, type PacketList } from '@coterie/transport-knet';
import { temporaryFolder } from '@coterie/test-support';
import { run } from './run.js';

/** The number of bytes of a frame in a packet of 1500 bytes. */
const CONTENT = 1409;
const HEAD = 14;
const PACKETS = 46;
const ROUNDS = 3;

const seconds = Number(process.argv[2] ?? 2);
const folder = temporaryFolder('coterie-bench-');
const program = join(folder, 'knet-sealing');
run(
  'cc',
  '-O2',
  '-o',
  program,
  fileURLToPath(new URL('../clients/knet-sealing.c', import.meta.url)),
  '-lknet',
);

/** Runs the program in a network namespace of its own. */
const libknet = (model: string): number =>
  Number(run('unshare', '-n', 'sh', '-c', `ip link set lo up && exec ${program} ${model} ${seconds}`));

const list = (): PacketList => ({
  count: PACKETS,
  offsets: new Uint32Array(PACKETS),
  lengths: new Uint32Array(PACKETS),
});

/** Seals and opens frames of 64 kB, as the transport does. */
function coterie(): number {
  const sealer = openSealer({ cipher: 'aes256', hash: 'sha256' }, randomBytes(256));
  const frame = randomBytes(PACKETS * CONTENT);
  const heads = { bytes: new Uint8Array(PACKETS * HEAD), length: HEAD };
  const sealed = new Uint8Array(PACKETS * sealer.sealedLength(HEAD + CONTENT));
  const [packets, places] = [list(), list()];
  for (let i = 0; i < PACKETS; i++) [packets.offsets[i], packets.lengths[i]] = [i * CONTENT, CONTENT];
  let bytes = 0;
  const before = process.cpuUsage();
  for (const end = performance.now() + 1000 * seconds; performance.now() < end; bytes += frame.length) {
    sealer.seal(frame, packets, sealed, 0, places, heads);
    sealer.open(sealed, places);
    if (places.lengths[PACKETS - 1] !== HEAD + CONTENT) throw new Error('a packet does not open');
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6 / (bytes / 1e9);
}

const median = (numbers: number[]): number => numbers.sort((a, b) => a - b)[Math.floor(numbers.length / 2)]!;
const rounds = Array.from({ length: ROUNDS }, () => ({
  none: libknet('none'),
  nss: libknet('nss'),
  openssl: libknet('openssl'),
  coterie: coterie(),
}));
const [none, nss, openssl, own] = (['none', 'nss', 'openssl', 'coterie'] as const).map((name) =>
  median(rounds.map((round) => round[name])),
) as [number, number, number, number];
for (const [name, cost] of [
  ['libknet, nss', nss - none],
  ['libknet, openssl', openssl - none],
  [`Coterie, ${sealerKind().kind}`, own],
] as const)
  process.stdout.write(`${name}: ${cost.toFixed(2)} s/GB (${(cost / (nss - none)).toFixed(2)} of nss)\n`);
rmSync(folder, { recursive: true });
