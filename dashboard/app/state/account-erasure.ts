import { signal } from '@preact/signals';

/**
 * The progress of the patient's own account erasure in this tab. Erasure ends the session, so no signed-in
 * page can show it.
 */
export const accountErasure = signal<'running' | 'done' | undefined>(undefined);
