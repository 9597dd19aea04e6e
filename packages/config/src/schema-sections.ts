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
          'Port of the node on link 0. Nodes with the same address need different ports. Default: mcastport of the link.',
          {
            minimum: 1,
          },
        ),
        nodeid: whole(
          'uint32',
          'Number of the node, which no other node has. With knet it is required, and at most 65535. Default: a number that is made from the IPv4 address.',
        ),
        name: text('Name of the node. It is required if there are several links.'),
        datacenterid: text('corosync-qdevice looks this setting up. Coterie does not use it.'),
        quorum_votes: whole('uint32', 'How many votes the node has.', { default: 1 }),
      },
      {
        patternProperties: {
          '^ring[1-7]_addr$': host(
            'IP address or host name of the node on another link. It needs a transport with several links, such as knet.',
          ),
          '^ring[1-7]_port$': whole(
            'uint16',
            'Port of the node on that link. Default: mcastport of the link.',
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
    'Writes the log to standard error, if the daemon was started with -f. Default yes.',
  ),
  to_logfile: choice(onOff, 'Writes the log to the file that logfile names. Default no.'),
  to_syslog: choice(onOff, 'Writes the log to syslog. Default yes.'),
  to_file: choice(onOff, 'Old name of to_logfile.'),
  logfile: text('Path of the log file.'),
  logfile_priority: caseless(
    choice(priorities, 'The log file gets messages of this level and more severe ones. Default info.'),
  ),
  syslog_facility: choice(facilities, 'Facility that syslog gets with each message. Default daemon.'),
  syslog_priority: caseless(
    choice(priorities, 'Syslog gets messages of this level and more severe ones. Default info.'),
  ),
  syslog_level: caseless(choice(priorities, 'Old name of syslog_priority.')),
  debug: choice(
    ['off', 'on', 'trace'],
    'on: the log also has debug messages. trace: it has all messages. Default off.',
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
    'on: each line begins with the time. hires: the time has milliseconds.',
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
            ? 'As in section logging, for this subsystem.'
            : 'This setting has no effect on a single subsystem.',
        ),
        subsys: name('Name of the subsystem, as the log shows it: TOTEM, CPG and so on.'),
        tags: unused(text('Functions that corosync 1 traces.'), 'it was for corosync 1'),
      },
      { required: ['subsys'] },
    ),
    {
      description:
        'Settings for the messages of one subsystem. The priorities default to those of section logging.',
    },
  ),
  logging_daemon: several(
    section(
      {
        ...logTargetIn(() => 'As in section logging.'),
        name: name('Name of the daemon.'),
        subsys: name('Name of the subsystem.'),
      },
      { required: ['name'] },
    ),
    {
      description:
        'Settings for one daemon. With the name corosync, they count as if they were in section logging or, with a subsys, in logger_subsys. Settings for other daemons have no effect.',
    },
  ),
});

const system = section({
  qb_ipc_type: choice(
    ['native', 'shm', 'socket'],
    "How programs that use corosync's C libraries exchange data with the daemon. native and shm: in shared memory. socket: over a socket.",
    'native',
  ),
  sched_rr: choice(
    ['yes', 'no'],
    'Whether the daemon runs before other programs: with the nice value -10, and with SCHED_RR within a budget. Default yes. It needs CAP_SYS_NICE, and a nice value that the daemon was started with takes precedence.',
  ),
  priority: text(
    'The nice value of the daemon, with sched_rr: no. max stands for the lowest one, and min for the highest.',
  ),
  move_to_root_cgroup: choice(
    ['yes', 'no', 'auto'],
    'Whether the daemon moves to the root cgroup, because its own has no real-time budget. auto: only if SCHED_RR is refused. Default no, whereas corosync has auto.',
  ),
  allow_knet_handle_fallback: unused(
    choice(['yes', 'no'], 'Whether corosync starts if socket buffers are small.'),
    'small socket buffers are no error',
  ),
  action_stop_timeout: {
    ...whole(
      'uint32',
      'Milliseconds for which a stopping node lets its running jobs finish. It then aborts their signals, and gives them 3 s to clean up, or a quarter of this time if that is longer. Default 4000.',
    ),
    maximum: 60_000,
  },
  state_dir: text(
    'Folder where the daemon stores what it needs after a restart. Default: that of the systemd unit, else /var/lib/coterie if it runs as root, otherwise ~/.local/state/coterie.',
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
    description: 'Limits for the machine. Coterie stores them and does not check them.',
  },
  process: {
    type: 'object',
    additionalProperties: watched,
    description: 'Limits for programs. Coterie stores them and does not check them.',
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
        description: 'Who may connect to the daemon, besides root and the user of the daemon.',
      },
    ),
  ],
  [
    'readers',
    section(
      {
        uid: several(text('Name or number of a user whose programs may only read.')),
        gid: several(text('Name or number of a group. Programs that run with this group may only read.')),
      },
      {
        additionalProperties: false,
        description:
          'Who may connect to the daemon and look at everything, but change nothing. Users and groups that are also in section uidgid may change things. corosync accepts this section and ignores it.',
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
