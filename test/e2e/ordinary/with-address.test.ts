import assert from 'node:assert/strict';
import { describeWith, program, root } from '@coterie/test-support';
import { Project } from './project.js';

const SCRIPT = 'node_modules/@coterie/engine-sam/bin/with-address';
const needs = [root, ...['unshare', 'nsenter', 'ip', 'iptables', 'arping'].map(program)];

/** A machine with the address 10.0.0.1 on `wan`. `upstream` and `inside` run a command on its neighbours. */
const NETWORK = `
  link() { # link INTERFACE ADDRESS
    unshare --net sleep 60 >/dev/null 2>&1 & host=$!; hosts="$hosts $host"
    until [ "$(readlink /proc/$host/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.01; done
    ip link add $1 up type veth peer name eth0 netns $host
    nsenter -t $host -n sh -ec "ip link set eth0 up; ip address add $2 dev eth0"
    until ip link show $1 | grep -q 'state UP'; do sleep 0.05; done
  }
  trap 'kill $hosts' EXIT
  link wan 192.0.2.1/24; export upstream="nsenter -t $host -n"
  link lan 10.1.0.2/24; export inside="nsenter -t $host -n"
  echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries >/dev/null
  ip address add 10.0.0.1/24 dev wan; ip address add 10.1.0.1/24 dev lan`;

/** Prints the source of the first datagram. */
const RECEIVER = `const socket = require('dgram').createSocket('udp4');
  socket.on('message', (_, from) => { console.log('from', from.address); process.exit(); }).bind(9);`;

describeWith(needs, 'a program under with-address', function () {
  this.timeout(120_000);
  let project: Project;

  async function run(script: string): Promise<string> {
    const shell = project.run('unshare', '--net', 'bash', '-ec', `${NETWORK}\n${script}`);
    assert.equal(await shell.ended(), 0, shell.said);
    return shell.said;
  }

  before(() => void (project = new Project()));
  after(() => project.remove());

  it('masquerades behind an address of another subnet', async () => {
    const gateway = `ip route add default via 192.0.2.1
      echo 1 >/proc/sys/net/ipv4/ip_forward
      iptables -t nat -A POSTROUTING -o wan -j MASQUERADE
      $inside ip route add default via 10.1.0.1
      $upstream ${process.execPath} ${project.write('receiver.cjs', RECEIVER)} &
      while kill -0 $! 2>/dev/null; do $inside bash -c 'echo >/dev/udp/192.0.2.1/9'; sleep 0.1; done`;
    const said = await run(`${SCRIPT} 192.0.2.80/24 wan bash -e ${project.write('gateway', gateway)}`);
    assert.match(said, /^from 192\.0\.2\.80$/m);
  });

  it('keeps the prefix beside another floating address', async () => {
    const said = await run(`${SCRIPT} 192.0.2.80/24 wan ${SCRIPT} 192.0.2.81/24 wan ip -o -4 address`);
    assert.match(said, /192\.0\.2\.80\/24 .*192\.0\.2\.81\/24 /s);
  });

  for (const [when, address] of Object.entries({ 'was renewed': '10.0.0', 'has come later': '192.0.2' }))
    it(`leaves an address of the machine that ${when}`, async () => {
      const service = `ip address del 10.0.0.1/24 dev wan; sleep 2; ip address add ${address}.2/24 dev wan`;
      const said = await run(`${SCRIPT} ${address}.80/24 wan sh -ec '${service}'
        while ip address | grep -qF ${address}.80; do sleep 0.1; done; ip -o -4 address show wan`);
      assert.deepEqual(said.match(/inet \S+/g), [`inet ${address}.2/24`]);
    });

  it('adds only a route where it cannot protect such an address', async () => {
    const readOnly = `unshare --mount sh -ec 'mount --bind -o ro /proc/sys /proc/sys; exec "$@"' -`;
    const said = await run(`${readOnly} ${SCRIPT} 192.0.2.80/24 wan sh -c 'ip -o -4 address; ip route'`);
    assert.match(said, /promote_secondaries is not 1.*192\.0\.2\.80\/32 .*192\.0\.2\.0\/24 dev wan/s);
  });
});
