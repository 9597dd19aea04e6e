/** The effective values, by corosync's names, of settings that may change while the daemon runs. */
export type TotemTiming = Readonly<ReturnType<typeof deriveTiming>>;

/** MINIMUM_TIMEOUT and MINIMUM_TIMEOUT_HOLD of totemconfig.c, in milliseconds. */
const MIN_TIMEOUT_MS = 30;
const MIN_HOLD_MS = 14;
/** A fifteenth of the failure timeout is the longest hold. */
const MIN_FAILURE_TIMEOUT_MS = 300;
/** The longest timer there is, in milliseconds. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Follows totem_volatile_config_read: for most settings, 0 or no value means the default.
 * @param read returns the number of `totem.<name>` in the file
 * @param nodes the number of nodes in the nodelist
 */
export function deriveTiming(read: (name: string) => number | undefined, nodes: number) {
  const nonZero = (name: string, fallback: number): number => read(name) || fallback;
  const retransmits = nonZero('token_retransmits_before_loss_const', 4);
  const token = nonZero('token', 3000) + Math.max(0, nodes - 2) * (read('token_coefficient') ?? 650);
  const maxMessages = nonZero('max_messages', 17);
  const missCount = nonZero('miss_count_const', 5);
  const retransmit = nonZero('token_retransmit', Math.trunc(token / (retransmits + 0.2)));
  return {
    token,
    token_warning: read('token_warning') ?? 75,
    token_retransmit: retransmit,
    token_retransmits_before_loss_const: retransmits,
    hold: nonZero('hold', Math.trunc(retransmit * 0.8 - 10)),
    join: nonZero('join', 50),
    send_join: read('send_join') ?? 0,
    // corosync rounds to a float before it drops the fraction.
    consensus: nonZero('consensus', Math.trunc(Math.fround(1.2 * token))),
    failure_timeout: read('failure_timeout') ?? 0,
    merge: nonZero('merge', 200),
    downcheck: nonZero('downcheck', 1000),
    fail_recv_const: nonZero('fail_recv_const', 2500),
    seqno_unchanged_const: nonZero('seqno_unchanged_const', 30),
    heartbeat_failures_allowed: read('heartbeat_failures_allowed') ?? 0,
    max_network_delay: nonZero('max_network_delay', 50),
    window_size: nonZero('window_size', 50),
    max_messages: maxMessages,
    miss_count_const: missCount,
    // Members that request a message at the first visit without it would request each one that comes behind its token.
    accelerated_window: missCount < 2 ? 0 : (read('accelerated_window') ?? maxMessages),
  };
}

/**
 * The token timeout that transports have to keep up with: a failover between links must not outlast the failure
 * timeout.
 */
export function shortestToken({ token, failure_timeout: failure }: TotemTiming): number {
  return failure === 0 ? token : Math.min(token, Math.round(failure / 2));
}

/**
 * The largest window_size, which also limits max_messages. A ring that is 16,384 messages ahead of its slowest member
 * ends corosync nodes (totemsrp.c, QUEUE_RTR_ITEMS_SIZE_MAX).
 */
const MAX_MESSAGES = 16_000;

export interface TimingFault {
  /** The setting at fault. If a derived value is out of range: the setting from which it follows. */
  readonly name: keyof TotemTiming;
  readonly message: string;
}

const timers = [
  'token',
  'token_retransmit',
  'hold',
  'join',
  'consensus',
  'merge',
  'downcheck',
  'max_network_delay',
] as const;

/**
 * Finds values that totem_volatile_config_validate refuses, and those that are too long for a timer.
 * @param configured returns whether the file sets `totem.<name>`
 */
export function checkTiming(timing: TotemTiming, configured: (name: string) => boolean): TimingFault[] {
  const faults: TimingFault[] = [];
  const fault = (name: keyof TotemTiming, what: string) =>
    faults.push({ name, message: `totem.${name} ${what}` });
  for (const name of timers) {
    const least = name === 'hold' ? MIN_HOLD_MS : MIN_TIMEOUT_MS;
    const value = timing[name];
    if (value >= least && value <= MAX_TIMEOUT_MS) continue;
    const range = `it must be in the range ${least}..${MAX_TIMEOUT_MS} ms.`;
    if (configured(name) || name === 'token') fault(name, `is ${value} ms; ${range}`);
    else {
      const source = derivedFrom(name, configured);
      faults.push({
        name: source,
        message: `totem.${name}, which follows from totem.${source}, is ${value} ms; ${range}`,
      });
    }
  }
  const failure = timing.failure_timeout;
  if (failure !== 0 && (failure < MIN_FAILURE_TIMEOUT_MS || failure > MAX_TIMEOUT_MS)) {
    const range = `${MIN_FAILURE_TIMEOUT_MS}..${MAX_TIMEOUT_MS}`;
    fault('failure_timeout', `is ${failure} ms; it must be 0 or in the range ${range} ms.`);
  }
  const { window_size: window, token_warning: warning, send_join: sendJoin, consensus, join } = timing;
  if (window > MAX_MESSAGES) fault('window_size', `is ${window}; at most ${MAX_MESSAGES}.`);
  if (warning > 100) fault('token_warning', `is ${warning} %; at most 100.`);
  if (sendJoin > MAX_TIMEOUT_MS) fault('send_join', `is ${sendJoin} ms; at most ${MAX_TIMEOUT_MS} ms.`);
  if (consensus < join) {
    const name = (['consensus', 'join'] as const).find(configured) ?? 'token';
    const message = `totem.consensus (${consensus} ms) must not be less than totem.join (${join} ms).`;
    faults.push({ name, message });
  }
  return faults;
}

function derivedFrom(name: string, configured: (name: string) => boolean): keyof TotemTiming {
  if (name === 'hold' && configured('token_retransmit')) return 'token_retransmit';
  return name !== 'consensus' && configured('token_retransmits_before_loss_const')
    ? 'token_retransmits_before_loss_const'
    : 'token';
}
