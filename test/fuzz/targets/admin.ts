import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { PassThrough } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type Codec, CoterieError } from '@coterie/sdk';
import { listedNodes, settingDifferences } from '@coterie/sdk/host';
import { Mutator, texts } from '@coterie/test-support/hostile-input/mutate';
import type * as applicants from '../../../packages/engine-admin/dist/cli/cluster/applicant.js';
import type * as conversations from '../../../packages/engine-admin/dist/cli/cluster/conversation.js';
import type * as tokens from '../../../packages/engine-admin/dist/cli/cluster/token.js';
import type * as stamps from '../../../packages/engine-admin/dist/stamp.js';
import type * as messages from '../../../packages/engine-admin/dist/wire.js';
import { mutateJson } from '../mutate-json.js';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const ADMIN = 'engine-admin';
const wire = await privateModule<typeof messages>(ADMIN, 'wire');
const { stamped, stampOf, supersedes } = await privateModule<typeof stamps>(ADMIN, 'stamp');
const { formatToken, parseToken } = await privateModule<typeof tokens>(ADMIN, 'cli/cluster/token');
const { applicantOf } = await privateModule<typeof applicants>(ADMIN, 'cli/cluster/applicant');
const { Conversation } = await privateModule<typeof conversations>(ADMIN, 'cli/cluster/conversation');

const mutator = new Mutator(2000);
const stamp = { version: '7', ring: 12 };
const file = stamped('totem {\n  config_version: 6\n  token: 3000\n}\n', stamp);
const settings = { nodelist: '1 2', 'totem.token': '3000' };
const report = { changed: ['totem.token'], warnings: ['slow'], errors: [] };

/** @param use does what the receiver does with the fields, which must not throw */
function message<T>(name: string, codec: Codec<T>, sample: NoInfer<T>, use: (value: T) => unknown) {
  const decode = (bytes: Uint8Array): string => {
    const decoded = codec.decode(new DataView(bytes.buffer), bytes.byteOffset, bytes.length);
    if (!decoded.ok) return 'refused';
    use(decoded.value);
    return name;
  };
  return { name, seed: JSON.stringify(sample), decode };
}

const kinds = [
  message('state', wire.NodeState, { ...stamp, stamp, inForce: settings, onDisk: settings }, (state) => {
    supersedes(state.stamp ?? stamp, BigInt(state.version), stamp);
    settingDifferences(new Map([settings, state.inForce, state.onDisk ?? {}].entries()));
  }),
  message('proposal', wire.Proposal, { round: 1, text: file, overrideOwner: false }, ({ text }) => {
    if (stampOf(text) !== undefined)
      assert.ok(text.includes('token: 3000'), 'an edited file keeps its stamp');
  }),
  message('vote', wire.Vote, { coordinator: 1, round: 1, ...report, settings }, (vote) => [
    listedNodes(vote.settings ?? {}),
    vote.changed.join(),
    vote.warnings.join(),
  ]),
  message('request', wire.ApplyRequest, { text: file, force: true }, ({ text }) => stamped(text, stamp)),
  message(
    'answer',
    wire.ApplyAnswer,
    { applied: true, version: '7', nodes: [{ node: 1, ...report }], absent: [2], failures: [] },
    ({ version, absent }) => [BigInt(version), absent.join()],
  ),
  message('file', wire.LocalFile, { path: 'corosync.conf', text: file }, ({ text }) => stampOf(text)),
];

/** The first byte of an input chooses the message. */
export const adminMessages: Target = decoder({
  name: 'admin',
  about: 'messages that install a configuration',
  inputs: 1_000_000,
  expected: ['refused', ...kinds.map(({ name }) => name)],
  generate(random) {
    const kind = random.below(kinds.length);
    const edited = JSON.stringify(Buffer.from(mutator.next(random, { seeds: texts(file) })).toString());
    const { seed } = kinds[kind]!;
    const body = random.chance(0.3) ? seed.replace(JSON.stringify(file), () => edited) : seed;
    return Buffer.concat([Buffer.of(kind), mutateJson(random, body)]);
  },
  decode: (input) => kinds[(input[0] ?? 0) % kinds.length]!.decode(input.subarray(1)),
});

// As `newToken` makes it, but the same in each run.
const checksumOf = (data: string | Buffer): Buffer =>
  createHash('sha256').update(data).digest().subarray(0, 4);
const inviter = { fingerprint: '0123456789abcdef', port: 5405, address: '192.0.2.123' };
const secret = Buffer.concat([Buffer.alloc(20, 'secret'), checksumOf(Object.values(inviter).join(' '))]);
const issued = { ...inviter, secret, id: checksumOf(secret).toString('hex') };
const printed = formatToken(issued);
const pasted = {
  seeds: texts(printed, `coterie cluster join "${printed}" --json`, printed.replace(/.{20}/g, '$&\r\n  ')),
  words: texts('cot1_', '\n', ' ', '"', '-', 'A', '='),
};

export const invitationTokens: Target = decoder({
  name: 'tokens',
  about: 'pasted tokens of invitations',
  inputs: 1_000_000,
  expected: ['intact', 'refused'],
  generate: (random) => mutator.next(random, pasted),
  decode(input) {
    let token: tokens.Token;
    try {
      token = parseToken(Buffer.from(input).toString());
    } catch (error) {
      return refused(error);
    }
    assert.deepEqual(parseToken(formatToken(token)), token);
    assert.deepEqual(token, issued, 'a valid secret would be used with another address');
    return 'intact';
  },
});

const requests = [
  '{"name":"db-1.example","addresses":["192.0.2.1","2001:db8::1"]}\n',
  '{"error":"no","code":"COTERIE_E_INVITATION"}\n',
];
const injections = ['"a }"', '"a\\n"', '"192.0.2.1\\n"', '"fe80::1%a\\n}"', '"fe80::1%eth0"', '"#"'];

export const joinRequests: Target = decoder({
  name: 'joins',
  about: 'requests of invited machines',
  inputs: 500_000,
  expected: ['taken', 'refused'],
  generate: (random) => mutateJson(random, random.pick(requests), injections),
  async decode(input) {
    const stream = new PassThrough();
    const conversation = new Conversation(
      Object.assign(stream, { setKeepAlive: () => stream }) as unknown as TLSSocket,
    );
    stream.write(Buffer.from(input.subarray(0, input.length >> 1)));
    stream.end(Buffer.from(input.subarray(input.length >> 1)));
    try {
      const { name, addresses } = applicantOf(await conversation.receive(10_000));
      // These become values in the corosync.conf of all nodes.
      for (const value of [name, ...addresses]) assert.match(value, /^[\w.:%-]+$/);
      assert.ok(addresses.length > 0 && addresses.every((address) => isIP(address) !== 0));
      return 'taken';
    } catch (error) {
      return refused(error);
    }
  },
});

/** @throws the error, unless it has a code */
function refused(error: unknown): string {
  if (!(error instanceof CoterieError)) throw error;
  return 'refused';
}
