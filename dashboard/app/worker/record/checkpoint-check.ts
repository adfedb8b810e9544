/** The weekly check of a long chart's checkpoint. Loaded on demand. */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { keysOf, openRowBytes, putRow, sealRow } from '../browser-store/sealed-rows.ts';
import type { ChartAccess } from './chart-access.ts';
import { loadKeyInformation } from './key-information.ts';

const CHECK_INTERVAL_MS = 7 * DAY_MS;

/**
 * Compares a chart's checkpoint with all its records, once a week. The first week starts with this browser's first
 * call, so that a borrowed device does not download the whole chart.
 */
export async function checkCheckpointIfDue({ client, patient }: ChartAccess): Promise<void> {
  const [keys, name] = [keysOf(client.keys), `checked ${toHex(patient)}`];
  if (keys === undefined) return;
  const last = await openRowBytes('marks', keys, name);
  if (last !== undefined && Date.now() - last.savedAtMs < CHECK_INTERVAL_MS) return;
  // Mark it first, so that other lists and tabs do not start the same check.
  const mark = sealRow(keys, name, new Uint8Array(1));
  await putRow('marks', mark);
  if (last === undefined) return;
  const options = { signal: new AbortController().signal };
  const { proof } = await loadKeyInformation({ client, patient, options }, { isWhole: true });
  if (proof === null) await putRow('marks', { ...mark, savedAtMs: last.savedAtMs });
}
