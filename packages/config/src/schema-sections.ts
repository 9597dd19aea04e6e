import { MAX_NODES } from '@coterie/contract';
import type { SectionSchema } from './configuration.js';
import { choice, host, name, section, several, text, unused, whole, whole64 } from './schema.js';
import { totemSchemaFor } from './schema-totem.js';

const nodelist = section({
  node: several(
    section(
      {
        ring0_addr: host('IP address or host name of the node on link 0.'),
        ring0_port: whole(
          'uint16',
          "Port of the node on link 0. Nodes with the same address need different ports. Default: the link's mcastport.",
          {
            minimum: 1,
          },
        ),
        nodeid: whole(
          'uint32',
          "A number that uniquely identifies the node. With knet, it is required and must not exceed 65535. Default: a number that is derived from the node's IPv4 address.",
        ),
        name: text('Name of the node. It is required if there are several links.'),
        datacenterid: text('corosync-qdevice reads this setting. Coterie does not use it.'),
        quorum_votes: whole('uint32', 'How many votes the node has.', { default: 1 }),
      },
      {
        patternProperties: {
          '^ring[1-7]_addr$': host(
            'IP address or host name of the node on one of the links 1 to 7. It requires a transport that supports several links, such as knet.',
          ),
          '^ring[1-7]_port$': whole(
            'uint16',
            "Port of the node on one of the links 1 to 7. Default: the link's mcastport.",
            { minimum: 1 },
          ),
        },
      },
    ),
    { maxItems: MAX_NODES, description: 'A node of the cluster.' },
  ),
});

const priorities = [
  'alert',
  'crit',
  'debug',
  'emerg',
  'err',
  'error',
  'info',
  'notice',
  'warning',
  'trace',
] as const;
const facilities = [
  'auth',
  'authpriv',
  'cron',
  'daemon',
  'ftp',
  'kern',
  'lpr',
  'mail',
  'news',
  'syslog',
  'user',
  'uucp',
  ...Array.from({ length: 8 }, (_, n) => `local${n}`),
];

function caseless(schema: SectionSchema): SectionSchema {
  return { ...schema, 'x-caseless': true };
}

const onOff = ['yes', 'no', 'on', 'off'] as const;

const logTarget: Record<string, SectionSchema> = {
  to_stderr: choice(
    onOff,
    'Writes the log to standard error, if the daemon was started with -f. Default: yes.',
  ),
  to_logfile: choice(onOff, 'Writes the log to the file that logfile names. Default: no.'),
  to_syslog: choice(onOff, 'Writes the log to syslog. Default: yes.'),
  to_file: choice(onOff, 'Old name of to_logfile.'),
  logfile: text('Path of the log file.'),
  logfile_priority: caseless(
    choice(
      priorities,
      'The minimum severity of the messages that are written to the log file. Default: info.',
    ),
  ),
  syslog_facility: choice(
    facilities,
    'The syslog facility under which messages are logged. Default: daemon.',
  ),
  syslog_priority: caseless(
    choice(priorities, 'The minimum severity of the messages that are sent to syslog. Default: info.'),
  ),
  syslog_level: caseless(choice(priorities, 'Old name of syslog_priority.')),
  debug: choice(
    ['off', 'on', 'trace'],
    'With on, the log also contains debug messages. With trace, it contains all messages. Default: off.',
  ),
};

/** Among these settings, those that a subsystem can have for itself. */
const forSubsystems: readonly string[] = ['logfile_priority', 'syslog_priority', 'syslog_level', 'debug'];

/** The settings of a log target in another section, where they mean something else. */
function logTargetIn(describe: (key: string) => string): Record<string, SectionSchema> {
  const settings = Object.entries(logTarget);
  return Object.fromEntries(
    settings.map(([key, schema]) => [key, { ...schema, description: describe(key) }]),
  );
}

const logging = section({
  ...logTarget,
  timestamp: choice(
    ['off', 'on', 'hires'],
    'With on, each line begins with a timestamp. With hires, the timestamp includes milliseconds.',
    'hires',
  ),
  fileline: unused(
    choice(['on', 'off'], 'Whether corosync logs the source file and line of each message.'),
    'lines name their subsystem',
  ),
  function_name: unused(
    choice(['on', 'off'], 'Whether corosync logs the function of each message.'),
    'lines name their subsystem',
  ),
  blackbox: unused(
    choice(['on', 'off'], 'Whether corosync keeps its last messages in memory.'),
    'there always is a flight recorder',
  ),
  logger_subsys: several(
    section(
      {
        ...logTargetIn((key) =>
          forSubsystems.includes(key)
            ? 'Same as in the logging section, but only for this subsystem.'
            : 'This setting has no effect on a single subsystem.',
        ),
        subsys: name('Name of the subsystem as it appears in the log, such as TOTEM or CPG.'),
        tags: unused(text('Functions that corosync 1 traces.'), 'it was for corosync 1'),
      },
      { required: ['subsys'] },
    ),
    {
      description:
        'Settings for the messages of one subsystem. The priorities default to the values in the logging section.',
    },
  ),
  logging_daemon: several(
    section(
      {
        ...logTargetIn(() => 'Same as in the logging section.'),
        name: name('Name of the daemon.'),
        subsys: name('Name of the subsystem.'),
      },
      { required: ['name'] },
    ),
    {
      description:
        'Logging settings for one daemon. If the name is corosync, the settings apply as if they were in the logging section, or in a logger_subsys section if subsys is set. Settings for other daemons have no effect.',
    },
  ),
});

const system = section({
  qb_ipc_type: choice(
    ['native', 'shm', 'socket'],
    "How programs that use corosync's C libraries exchange data with the daemon. The values native and shm select shared memory, and socket selects a socket.",
    'native',
  ),
  sched_rr: choice(
    ['yes', 'no'],
    'Whether the daemon takes priority over other programs. If yes, it sets its nice value to -10, and runs under the real-time policy SCHED_RR. Under heavy load, the daemon uses SCHED_RR for only about a quarter of the time, so that it cannot starve other programs. This requires CAP_SYS_NICE. If the daemon was started with a nice value, that value takes precedence. Default: yes.',
  ),
  priority: text(
    "The daemon's nice value, which applies if sched_rr is no. The value max selects the highest priority (the lowest nice value), and min selects the lowest priority.",
  ),
  move_to_root_cgroup: choice(
    ['yes', 'no', 'auto'],
    "Whether the daemon moves itself to the root cgroup. Use this if the daemon's own cgroup has no real-time budget. With auto, the daemon moves only if SCHED_RR is refused. Default: no, whereas corosync's default is auto.",
  ),
  allow_knet_handle_fallback: unused(
    choice(['yes', 'no'], 'Whether corosync starts if socket buffers are small.'),
    'small socket buffers are no error',
  ),
  action_stop_timeout: {
    ...whole(
      'uint32',
      'The time in milliseconds for which a stopping node lets its running jobs finish. The node then triggers their abort signals, and waits for them to clean up. It waits for 3 s or a quarter of this setting, whichever is longer. Default: 4000.',
    ),
    maximum: 60_000,
  },
  memory_engines: text(
    'The names of engines with tables whose data this node keeps only in memory, separated by spaces, for example web. That data is lost when all nodes stop. The setting has no effect on an engine whose definition sets durable. A change takes effect when the node restarts.',
  ),
  state_dir: text(
    'The folder in which the daemon stores the data that must survive a restart. Default: the state folder of the systemd unit. Without such a folder, the default is /var/lib/coterie for root, and ~/.local/state/coterie for other users.',
  ),
});

const NO_WATCHDOG = 'this daemon serves no watchdog; sbd or the service manager can';

/** Limits for a watchdog. They are kept for programs that read them. */
const watched = {
  type: 'object',
  properties: { poll_period: whole64('Milliseconds between two checks.') },
  additionalProperties: { type: 'string' },
};

const resources = section({
  watchdog_device: unused(text('Device of the watchdog.'), NO_WATCHDOG),
  watchdog_timeout: unused(whole('uint32', 'Seconds until the watchdog restarts the machine.'), NO_WATCHDOG),
  system: {
    type: 'object',
    additionalProperties: watched,
    description: 'Resource limits for the machine. Coterie stores them but does not enforce them.',
  },
  process: {
    type: 'object',
    additionalProperties: watched,
    description: 'Resource limits for programs. Coterie stores them but does not enforce them.',
  },
});

const NO_PLOAD = 'the service pload is not there';

/** The sections that belong to no plugin. */
export const coreSchemas: ReadonlyMap<string, SectionSchema> = new Map([
  ['totem', totemSchemaFor({})],
  ['nodelist', nodelist],
  ['logging', logging],
  ['system', system],
  ['resources', resources],
  [
    'uidgid',
    section(
      {
        uid: several(text('Name or number of a user whose programs may connect to the daemon.')),
        gid: several(
          text('Name or number of a group. Programs that run with this group may connect to the daemon.'),
        ),
      },
      {
        additionalProperties: false,
        description:
          "The users and groups that may connect to the daemon. Root and the daemon's own user may always connect.",
      },
    ),
  ],
  [
    'readers',
    section(
      {
        uid: several(text('Name or number of a user whose programs may only read.')),
        gid: several(text('Name or number of a group. Programs that run with this group may only read.')),
        engines: several(
          text(
            'The names of the engines whose queries and events the users and groups of this section may use, separated by spaces or commas. Default: none.',
          ),
        ),
      },
      {
        additionalProperties: false,
        description:
          'The users and groups that have read-only access to the daemon. They may read the status of the cluster and the engines that their section lists, but change nothing. A user or group that is also listed in the uidgid section may make changes. corosync accepts this section and ignores it.',
      },
    ),
  ],
  [
    'pload',
    section({
      count: unused(whole('uint32', 'How many messages the load test of corosync sends.'), NO_PLOAD),
      size: unused(whole('uint32', 'How many bytes each of these messages has.'), NO_PLOAD),
    }),
  ],
]);
