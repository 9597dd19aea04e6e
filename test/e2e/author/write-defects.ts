import { writeFileSync } from 'node:fs';
import { MESSAGES, messages, tryAll } from './defect-messages.js';

const seen = await tryAll();
writeFileSync(MESSAGES, messages(seen));
