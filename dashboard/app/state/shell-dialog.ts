import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';

/** A dialog that the shell shows, because the row that opened it may leave its list while the user is typing. */
export const shellDialog = signal<ComponentChildren>(null);
