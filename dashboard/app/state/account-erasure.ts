import { signal } from '@preact/signals';

/** How far the erasure of the patient's own account has come in this tab. It ends her session, so no page of hers can report it. */
export const accountErasure = signal<'running' | 'done' | undefined>(undefined);
