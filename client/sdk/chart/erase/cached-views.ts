/** The sealed views of a patient's own record that the pages keep at her node. An erasure by any program clears them. */
import { utf8 } from '#crypto';
import type { PhrClient } from '../../client.ts';
import type { CallOptions } from '../../transport/call-options.ts';

/** These names are stored. Increase the number when the shape of a view changes. */
export const RECORD_VIEW_NAMES = { keyInformation: 'holds 1', latest: 'latest 3' } as const;

export async function clearRecordViews({ account }: PhrClient, options: CallOptions): Promise<void> {
  await Promise.all(
    Object.values(RECORD_VIEW_NAMES).map((name) => account.keepView(name, utf8('{}'), options)),
  );
}
