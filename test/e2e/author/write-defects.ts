import { writeFileSync } from 'node:fs';
import { MESSAGES, PAGE, messages, page, tryAll } from './defects-page.js';

const seen = await tryAll();
writeFileSync(PAGE, await page(seen));
writeFileSync(MESSAGES, messages(seen));
