import { program } from '@coterie/test-support';
import { areas } from './areas.js';
import { describeArea } from './describe-area.js';

describeArea(areas.model, [program('spin'), program('gcc')]);
