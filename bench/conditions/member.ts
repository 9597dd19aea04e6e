// A member with the options of its first argument. It does not encrypt, because etcd does not either.
import { join, type JoinOptions } from '@coterie/member';
import { values } from '../http/values.js';

await join({ ...(JSON.parse(process.argv[2]!) as JoinOptions), key: false, engines: [values] });
setInterval(() => undefined, 2 ** 30);
