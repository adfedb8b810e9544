import { toHex } from '#crypto';
import type { LostRecord, RestartReport, UndoneChange } from '#client/sdk';
import { lookUpPeople } from '../directory.ts';
import { listChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The report of a restart, with names in place of ids. */
export async function describeReport(context: WorkerContext, report: RestartReport) {
  const { lostRecords, repeated, toRedo } = report;
  const nameOf = await namesIn(context, [...lostRecords, ...repeated, ...toRedo]);
  const changeRow = ({ kind, savedAtMs, patient, person }: UndoneChange) => ({
    kind,
    savedAtMs,
    names: [patient, person].flatMap(nameOf),
  });
  return {
    ...report,
    lostRecords: lostRecords.map(({ patient, ...record }) => ({
      ...record,
      names: nameOf(patient),
    })),
    repeated: repeated.map(changeRow),
    toRedo: toRedo.map(changeRow),
  };
}

/**
 * Looks up the names of everybody except the user. Falls back to the start of the account number if the user
 * may not see a name.
 */
async function namesIn(
  context: WorkerContext,
  items: readonly (LostRecord | UndoneChange)[],
): Promise<(id: Uint8Array | undefined) => string[]> {
  const { client, options } = callerOf(context);
  const all = items.flatMap((item) => [item.patient, 'person' in item ? item.person : undefined]);
  const ids = new Set(all.flatMap((id) => (id ? toHex(id) : [])));
  ids.delete(toHex(client.keys.id));
  const directory = await lookUpPeople(client, [...ids], options);
  const names = new Map<string, string>();
  for (const id of ids) {
    const person = directory(id);
    const isInChart = person.name === '' && person.role === 'patient';
    const { name } = isInChart ? await tryLoadPatientIdentity(listChartAccess(context, id)) : person;
    names.set(id, name === '' ? id.slice(0, 8) : name);
  }
  return (id) => [id && names.get(toHex(id))].filter((name) => name !== undefined);
}
