import { throwUnreachable } from '../../transport/on-demand.ts';

export const loadErasure = (): Promise<typeof import('./index.ts')> =>
  import('./index.ts').catch(throwUnreachable);
