import type { WorkItem } from '#client/sdk';
import type { WorkerContext } from './rpc/context.ts';

/**
 * Shapes the worklist's items of these kinds. A clinician's first list can take minutes, so `onPart` receives what has
 * been found while older records are still being searched.
 */
export async function listWorkInParts<View>(
  { signedIn, signal }: WorkerContext,
  kinds: readonly WorkItem['kind'][],
  viewOf: (items: readonly WorkItem[]) => View,
  onPart: (view: View) => void,
): Promise<View> {
  const { items } = await signedIn().client.worklist.list(
    { kinds },
    { signal, onPartial: (found) => onPart(viewOf(found.items)) },
  );
  return viewOf(items);
}
