import { fromHex } from '#crypto';
import { readCount, readItem, readPerson, stateKeys, type Get } from '#consensus/ledger';
import { currentCareIndex, followState, loadNames, personOf, type PatientName } from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const PATIENTS_AT_ONCE = 256;
const NAMED_MAX = 20;

export interface UnaskedPatients {
  /** The first 20. */
  patients: { id: string; person: PatientName }[];
  total: number;
}

/** The clinician's patients who have a connected device, and have said neither yes nor no to alert emails. */
export async function listUnasked(context: WorkerContext): Promise<UnaskedPatients> {
  const { client, options } = callerOf(context);
  const index = await currentCareIndex(client, options);
  const monitored = index.patients.filter(({ facts }) => facts.hasDevice && !facts.isClosed);
  const unasked: typeof monitored = [];
  for (let first = 0; first < monitored.length; first += PATIENTS_AT_ONCE) {
    const page = monitored.slice(first, first + PATIENTS_AT_ONCE);
    unasked.push(
      ...(await followState(client, (get) => page.filter(({ id }) => isUnasked(get, fromHex(id))), options)),
    );
  }
  const named = unasked.slice(0, NAMED_MAX);
  await loadNames(index, named, options);
  return { patients: named.map((one) => ({ id: one.id, person: personOf(one) })), total: unasked.length };
}

function isUnasked(get: Get, patient: Uint8Array): boolean {
  if (get(stateKeys.notices(patient)) !== undefined) return false;
  return Array.from({ length: readCount(get, 'devices-of', patient) }, (_, i) =>
    readItem(get, 'devices-of', patient, i),
  )
    .map((device) => device && readPerson(get, device)?.status)
    .includes('active');
}
