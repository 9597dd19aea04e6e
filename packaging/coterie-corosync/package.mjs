import { copyFileSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** @type {import('../build.mjs').Package} */
export default {
  name: 'coterie-corosync',
  summary: 'Coterie in the place of corosync',
  description: `
The unit corosync.service runs Coterie's daemon instead of corosync's, with
corosync's configuration, key and state. corosync's tools, Pacemaker, pcs and
crmsh work as before.

A running corosync is not touched: the change takes effect when the unit
starts the next time. So does the way back when this package is removed.`,
  anyArchitecture: true,
  deb: { Depends: 'corosync, coterie' },
  rpm: { Requires: 'corosync, coterie' },
  install(folder, { format }) {
    const places = {
      'coterie.conf': 'usr/lib/systemd/system/corosync.service.d/coterie.conf',
      // dpkg diverts corosync's program. rpm cannot, so its script "post" puts a link earlier in the PATH.
      'corosync-blackbox': `${format === 'deb' ? 'usr/bin' : 'usr/libexec/coterie'}/corosync-blackbox`,
    };
    for (const [file, place] of Object.entries(places)) {
      mkdirSync(dirname(join(folder, place)), { recursive: true });
      copyFileSync(join(import.meta.dirname, file), join(folder, place));
    }
  },
};
