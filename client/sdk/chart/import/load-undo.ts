import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type * as undo from './undo.ts';

export const loadUndo = (): Promise<typeof undo> => import('./undo.ts').catch(throwUnreachable);
