/** The background process that holds the invitations of a node. The daemon itself never listens for them. */
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import type { CoterieError } from '@coterie/sdk';
import { Invitations, type Offer } from './invitations.js';
import { controlSocket, type InviterReport } from './inviter.js';
import { Membership } from './membership.js';

const { runDir, offer } = JSON.parse(process.argv[2]!) as { runDir: string; offer: Offer };

function report(message: InviterReport): void {
  process.send!(message, undefined, undefined, () => process.connected && process.disconnect());
}

try {
  // Only this user may withdraw the invitations, by connecting.
  process.umask(0o077);
  rmSync(controlSocket(runDir), { force: true });
  const control = createServer().listen(controlSocket(runDir)).unref();
  await once(control, 'listening');
  const invitations = await Invitations.offer(offer, new Membership(runDir));
  control.on('connection', (socket) => {
    invitations.withdraw();
    control.close();
    socket.destroy();
  });
  // systemd removes the folder when the daemon stops. Then nobody could withdraw the invitations.
  setInterval(() => existsSync(controlSocket(runDir)) || invitations.withdraw(), 250).unref();
  report({ tokens: invitations.tokens });
  await invitations.closed;
  if (control.listening) control.close();
} catch (error) {
  report({ error: (error as CoterieError).message });
}
