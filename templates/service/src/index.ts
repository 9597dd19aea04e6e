/* Other plugins import this file, so it exports only the type and the token, and none of the implementation. */
import { token } from '@coterie/sdk';

export interface __Name__Service {
  /** Returns a greeting for `name`. The result is not deterministic, because each node reads its own settings. */
  greet(name: string): string;
}

export const __Name__Service = token<__Name__Service>('__package__/__Name__Service', '__package__');
