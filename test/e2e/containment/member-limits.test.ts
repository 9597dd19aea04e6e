import { describeLimits } from './describe-limits.js';

describeLimits('member');
