import type { ShareInput } from '../worker/sharing/share-calls.ts';
import { session } from './session.ts';

/**
 * The preview that was opened last. A planned share stays in memory, because a node would see its categories and months
 * in an address.
 */
export const lastPreview: {
  visit: number;
  planned?: { patient: string; input: ShareInput; formPath: string };
} = { visit: 0 };

// Somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') delete lastPreview.planned;
});
