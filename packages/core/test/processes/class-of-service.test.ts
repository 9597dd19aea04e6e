import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, freeUdpPort, prebuilds, program, until } from '@coterie/test-support';
import { DaemonProcess, Installation } from '../daemon/daemon-process.js';

/** Waits at an address and a port, in a group if there is one, and prints the class of service of the first packet. */
const RECEIVER = `
import socket as s, sys
address, port, group = sys.argv[1], int(sys.argv[2]), sys.argv[3]
v6 = ':' in address
IP_RECVTOS = 13
r = s.socket(s.AF_INET6 if v6 else s.AF_INET, s.SOCK_DGRAM)
r.setsockopt(*((s.IPPROTO_IPV6, s.IPV6_RECVTCLASS, 1) if v6 else (s.IPPROTO_IP, IP_RECVTOS, 1)))
r.setsockopt(s.SOL_SOCKET, s.SO_REUSEADDR, 1)
r.bind((group or address, port))
if group: r.setsockopt(s.IPPROTO_IP, s.IP_ADD_MEMBERSHIP, s.inet_aton(group) + s.inet_aton(address))
print('ready', flush=True)
_, [(_, _, tos)], _, _ = r.recvmsg(65536, 64)
print('class', tos[0] >> 2, flush=True)
`;

const EXPEDITED = 46;
/** As libknet marks packets over IPv4 by itself. */
const LOW_DELAY = 4;

describeWith([program('python3'), prebuilds], 'The class of service of packets', function () {
  this.timeout(60_000);
  let folder: string;
  const started: DaemonProcess[] = [];
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coteried-'))));
  afterEach(async () => {
    for (const process of started.splice(0)) {
      process.child.kill('SIGKILL');
      await process.ended();
    }
    rmSync(folder, { recursive: true });
  });

  for (const [transport, address, group, setting, expected] of [
    ['udpu', '127.0.0.1', '', 'ef', EXPEDITED],
    ['udpu', '::1', '', 'ef', EXPEDITED],
    ['udpu', '127.0.0.1', '', '0', 0],
    ['udp', '127.0.0.1', '239.192.9.9', 'ef', EXPEDITED],
    ['knet', '127.0.0.1', '', 'ef', EXPEDITED],
    ['knet', '::1', '', 'ef', EXPEDITED],
    ['knet', '127.0.0.1', '', '0', LOW_DELAY],
  ] as const) {
    it(`is ${expected} with ip_dscp: ${setting}, over ${transport} from ${address}`, async () => {
      const [own, other] = [await freeUdpPort(), await freeUdpPort()];
      const receiver = new DaemonProcess(spawn('python3', ['-c', RECEIVER, address, `${other}`, group]));
      started.push(receiver);
      await receiver.says('ready');
      const link = group === '' ? '' : `interface {\nmcastaddr: ${group}\nmcastport: ${other}\n}\n`;
      const node = (id: number, port: number): string =>
        `node {\nnodeid: ${id}\nring0_addr: ${address}\nring0_port: ${port}\n}\n`;
      const here = new Installation(folder);
      here.configure(
        `totem {\nversion: 2\ntransport: ${transport}\ncluster_name: test\ncrypto_cipher: none\n` +
          `ip_version: ${address.includes(':') ? 'ipv6' : 'ipv4'}\nip_dscp: ${setting}\n${link}}\n` +
          `nodelist {\n${node(1, own)}${node(2, other)}}\nlogging {\nto_syslog: no\n}\n`,
      );
      const daemon = here.start('-f', '--node', '1');
      started.push(daemon);
      await until(
        () => /class \d+\n/.test(receiver.output),
        () => `a packet of: ${daemon.output}`,
      );
      assert.equal(receiver.output, `ready\nclass ${expected}\n`);
    });
  }
});
