import { attempt, Database, Logger, provide, reportProblem, Storage, token, type Plugin } from '@coterie/sdk';
import { invalidArgument } from '@coterie/sdk/portable';
import { web as durable } from './durable.js';
import { web } from './index.js';

// Durability is part of a definition, which exists before the daemon gives it any setting.
const choice = process.env['COTERIE_WEB_DURABLE'] ?? 'no';
if (choice !== 'yes' && choice !== 'no')
  throw invalidArgument(`COTERIE_WEB_DURABLE is yes or no, and not ${JSON.stringify(choice)}`);

const FORGOTTEN = {
  what: 'The engine web has durable data in the state folder, but COTERIE_WEB_DURABLE is not set to yes.',
  hint: 'Start the daemon with COTERIE_WEB_DURABLE=yes, and set that variable in its systemd unit.',
};

/** The executive suspends an engine whose store would be ignored, and cannot know of the variable. */
const folderCheck = provide(token<object>('@coterie/web/FolderCheck'), {
  scope: 'plugin',
  inject: { storage: Storage, database: Database, log: Logger },
  useFactory: (ports) => ports,
  start({ storage, database, log }) {
    if (!attempt(() => storage.list?.())?.some((file) => /^web(_\d+)?\.store$/.test(file))) return;
    log.error(`${FORGOTTEN.what} ${FORGOTTEN.hint}`);
    reportProblem(database, 'web', 'not_durable', FORGOTTEN);
  },
});

export const plugin: Plugin = choice === 'yes' ? durable : { ...web, provides: [folderCheck] };
