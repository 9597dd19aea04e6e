// A member with the bank, and the options of its first argument. It does not encrypt, because etcd does not either.
import { join, type JoinOptions } from '@coterie/member';

process.stdin.resume().once('end', () => process.exit());
await join({
  ...(JSON.parse(process.argv[2]!) as JoinOptions),
  key: false,
  engines: [new URL('banks.js', import.meta.url)],
});
