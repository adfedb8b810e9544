import { readProvisional, stateKeys } from '#consensus/ledger';
import type { PhrClient } from '../client.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** From which place of a device's lane on its records stand until it replaces them; null when none do. Browsers need none of it. */
export async function provisionalFrom(
  client: Pick<PhrClient, 'read'>,
  { patient, writer }: { readonly patient: Uint8Array; readonly writer: Uint8Array },
  options: CallOptions,
): Promise<number | null> {
  const { get } = await client.read([stateKeys.provisional(patient, writer)], options);
  return readProvisional(get, patient, writer).from;
}
