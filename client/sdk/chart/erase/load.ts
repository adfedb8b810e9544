import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type * as erasure from './index.ts';

export const loadErasure = (): Promise<typeof erasure> => import('./index.ts').catch(throwUnreachable);
