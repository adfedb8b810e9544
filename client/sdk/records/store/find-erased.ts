import { toHex } from '#crypto';
import { readChartHead, readPerson, readRecord, stateKeys, type Get } from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { Hit } from '../search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Returns the hex ids of the patients whose accounts the ledger proves were erased. */
export async function findErasedPatients(
  state: StateReader,
  patients: readonly Uint8Array[],
  options: CallOptions,
): Promise<Set<string>> {
  if (patients.length === 0) return new Set();
  const { get } = await state.read(uniqueIds(patients).map(stateKeys.person), options);
  return erasedAmong(get, patients);
}

/** Returns the records that the ledger proves were erased, individually or with their patient's account. */
export async function findErased<T extends Pick<Hit, 'recordId' | 'patient'>>(
  state: StateReader,
  records: readonly T[],
  options: CallOptions,
): Promise<T[]> {
  const patients = uniqueIds(records.map(({ patient }) => patient));
  const keys = [
    ...patients.map(stateKeys.person),
    ...records.map(({ recordId }) => stateKeys.record(recordId)),
  ];
  const { get } = await state.read(keys, options);
  const gone = erasedAmong(get, patients);
  return records.filter(
    ({ recordId, patient }) => gone.has(toHex(patient)) || readRecord(get, recordId)?.erasedHeight,
  );
}

/** Whether any record of this patient was erased. Rules before version 5 do not count erasures. */
export async function hasErasedRecords(
  state: StateReader,
  patient: Uint8Array,
  options: CallOptions,
): Promise<boolean> {
  const { get } = await state.read([stateKeys.chartHead(patient)], options);
  return readChartHead(get, patient).erasures > 0;
}

const erasedAmong = (get: Get, patients: readonly Uint8Array[]): Set<string> =>
  new Set(patients.flatMap((id) => (readPerson(get, id)?.status === 'revoked' ? toHex(id) : [])));
