import { toHex } from '#crypto';
import type { GuardianshipAt } from '#consensus/ledger';
import type { CallOptions, PhrClient } from '#client/sdk';
import { lookUpNames } from './directory.ts';

/** `over`: its time is up, and nobody ended it. */
export type GuardianshipState = GuardianshipAt['status'] | 'over';

/** One guardianship, as far as everybody can read it. Ids are hex. */
export interface GuardianshipRow {
  patient: string;
  guardian: string;
  state: GuardianshipState;
  /** When a guardianship that is `waiting` starts, unless somebody objects. */
  fromMs: number;
  untilMs: number;
  changedHeight: number;
}

/** Newest change first; `nowMs` is block time. */
export function guardianshipRows(
  patient: Uint8Array,
  guardianships: readonly GuardianshipAt[],
  nowMs: number,
): GuardianshipRow[] {
  return guardianships
    .map(({ guardian, status, fromMs, untilMs, changedHeight }) => ({
      patient: toHex(patient),
      guardian: toHex(guardian),
      state: status !== 'ended' && nowMs >= untilMs ? ('over' as const) : status,
      fromMs,
      untilMs,
      changedHeight,
    }))
    .toSorted((a, b) => b.changedHeight - a.changedHeight);
}

/** The same with names where the reader may know them. */
export async function withGuardianshipNames<L extends GuardianshipRow>(
  client: PhrClient,
  rows: readonly L[],
  options: CallOptions,
): Promise<(L & { patientName: string; guardianName: string })[]> {
  const names = await lookUpNames(
    client,
    rows.flatMap(({ patient, guardian }) => [patient, guardian]),
    options,
  );
  return rows.map((row) => ({
    ...row,
    patientName: names.get(row.patient) ?? '',
    guardianName: names.get(row.guardian) ?? '',
  }));
}
