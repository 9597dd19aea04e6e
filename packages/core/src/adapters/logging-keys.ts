import { loadConfiguration, type Loaded, type Settings } from '@coterie/config';
import type { Logging } from '@coterie/platform';
import type { Database } from '@coterie/contract';
import { failureOf } from '../plugins/thrown.js';

/** Every reload changes this key, and reopens the log itself. */
const RELOAD = 'config.reload_in_progress';
const KEY = /^logging\.(?:logger_subsys\.(.+)\.)?([a-z_]+)$/;

/** Applies the changes that clients make below `logging.` (main_logging_notify in logconfig.c). */
export function followLogging(database: Database, logging: Logging): void {
  const log = logging.logs('main');
  database.onChange(['logging.', RELOAD], (keys) => {
    if (keys.has(RELOAD)) return;
    const changed = [...keys].join(', ');
    const { configuration, problems } = interpret(sectionOf(database));
    const ofOtherKeys = new Set(interpret(sectionOf(database, keys)).problems.map(({ message }) => message));
    for (const { severity, message } of problems) {
      if (severity === 'error') log.error(`the change of ${changed} has no effect: ${message}`);
      else if (!ofOtherKeys.has(message)) log.warn(message);
    }
    const failure = configuration && failureOf(() => logging.open(configuration.logging));
    if (failure !== undefined) log.error(`the change of ${changed} has no effect: ${failure}`);
  });
}

/** Converts the keys to a section of a configuration file. */
function sectionOf(database: Database, omitted?: ReadonlySet<string>): Settings {
  const general = new Map<string, string>();
  const subsystems = new Map<string, Settings>();
  for (const key of database.keys('logging.')) {
    const [, subsys, name] = KEY.exec(key) ?? [];
    const held = database.get(key)?.value;
    if (name === undefined || typeof held !== 'string' || omitted?.has(key) === true) continue;
    if (subsys === undefined) general.set(name, held);
    else subsystems.set(subsys, { ...subsystems.get(subsys), [name]: held, subsys });
  }
  return { ...Object.fromEntries(general), logger_subsys: [...subsystems.values()] };
}

/** Validates the section as part of a minimal configuration file. */
function interpret(logging: Settings): Loaded {
  const address = '127.0.0.1';
  return loadConfiguration({
    file: 'the database',
    sections: {
      totem: { version: 2, transport: 'any' },
      nodelist: { node: [{ nodeid: 1, ring0_addr: address }] },
      logging,
    },
    host: { hostname: '', addresses: [address] },
    pluginSchemas: new Map(),
    transports: ['any'],
  });
}
