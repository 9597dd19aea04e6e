import { areas } from './areas.js';
import { describeArea } from './describe-area.js';

describeArea(areas.service);
