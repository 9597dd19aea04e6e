/* What other plugins import: the type and the token, and nothing of the implementation. */
import { token } from '@coterie/sdk';

export interface __Name__Service {
  /** Not deterministic, because each node has its own settings. */
  greet(name: string): string;
}

export const __Name__Service = token<__Name__Service>('__package__/__Name__Service', '__package__');
