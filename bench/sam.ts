/** Measures the outage of a singleton beside Pacemaker on corosync, and the cost of many programs. */
import { parseArgs } from 'node:util';
import { measureOutages } from './sam/outage.js';
import { measureScale } from './sam/scale.js';

const { values } = parseArgs({
  options: { parts: { type: 'string', default: 'outage,scale' }, rounds: { type: 'string', default: '3' } },
});
const parts = values.parts.split(',');
if (parts.includes('outage')) await measureOutages(Number(values.rounds));
if (parts.includes('scale')) await measureScale();
