import type { Target } from '../target.js';
import { adminMessages, invitationTokens, joinRequests } from './admin.js';
import { backups } from './backups.js';
import { callValues, engineCalls } from './calls.js';
import { codecs } from './codecs.js';
import { conf } from './conf.js';
import { database } from './database.js';
import { discovery } from './discovery.js';
import { frames } from './frames.js';
import { greetings } from './greetings.js';
import { history } from './history.js';
import { httpRequests, serverEvents } from './http.js';
import { jsonPayloads } from './json.js';
import { manifest } from './manifest.js';
import { groups, packets } from './packets.js';
import { requests } from './requests.js';
import { ring } from './ring.js';
import { ringId } from './ring-id.js';
import { rows } from './rows.js';
import { sealed } from './sealed.js';
import { states } from './states.js';
import { stream } from './stream.js';
import { sync } from './sync.js';

/** Everything that takes input from outside. */
export const targets: readonly Target[] = [
  ...[packets, groups, states, codecs, sync, sealed, greetings],
  ...[frames, jsonPayloads, database],
  ...[conf, manifest, ringId, history],
  ...[discovery, adminMessages, invitationTokens, joinRequests],
  ...[callValues, engineCalls, rows, backups],
  ...[serverEvents, httpRequests],
  ...[ring, requests, stream],
];
