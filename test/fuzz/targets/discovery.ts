import assert from 'node:assert/strict';
import { createHmac, hkdfSync } from 'node:crypto';
import { isIP } from 'node:net';
import type * as datagram from '../../../packages/member/dist/discovery/datagram.js';
import { mutateJson } from '../mutate-json.js';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const { Datagrams } = await privateModule<typeof datagram>('member', 'discovery/datagram');

const key = Buffer.alloc(32, 7);
const datagrams = new Datagrams('fuzz', key);
const strangers = new Datagrams('fuzz', undefined);
const secret = Buffer.from(hkdfSync('sha256', key, 'fuzz', 'coterie discovery', 32));
const seeds = [
  '[1,"",0,"a","192.0.2.1",[],[]]',
  '[1,"a",9,"b","2001:db8::2",[1,2],[[1,1,500,"a","192.0.2.1",false],[2,3,700,"b","2001:db8::2",true]]]',
];

/** Each input is tried as it is, and with a valid HMAC: without a key, anybody can make one. */
export const discovery: Target = decoder({
  name: 'discovery',
  about: 'datagrams by which members find each other',
  inputs: 1_000_000,
  expected: ['taken', 'refused'],
  generate: (random) => mutateJson(random, random.pick(seeds)),
  decode(body) {
    assert.equal(datagrams.decode(Buffer.from(body)), undefined);
    const signed = Buffer.concat([createHmac('sha256', secret).update(body).digest(), body]);
    const decoded = datagrams.decode(signed);
    if (decoded === undefined) return 'refused';
    assert.equal(strangers.decode(signed), undefined);
    const { claims, quorate, sequence } = decoded;
    for (const { address, replica } of [decoded, ...claims]) {
      assert.notEqual(isIP(address), 0);
      assert.match(replica, /^[\w-]{0,16}$/);
    }
    for (const id of [...quorate, ...claims.map(({ id }) => id)])
      assert.ok(Number.isInteger(id) && id > 0 && id < 65536, `id ${id}`);
    for (const count of [sequence, ...claims.flatMap(({ term, since }) => [term, since])])
      assert.ok(Number.isSafeInteger(count) && count >= 0, `count ${count}`);
    assert.equal(JSON.stringify(datagrams.decode(datagrams.encode(decoded))), JSON.stringify(decoded));
    return 'taken';
  },
});
