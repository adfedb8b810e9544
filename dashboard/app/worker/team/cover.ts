/** The doctors who stand in for a patient's own doctors, with full access. */
import { equalBytes, toHex } from '#crypto';
import { positionsOf, readCovers } from '#consensus/ledger';
import { followState } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { requireInCharge } from '../record/chart-access.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';

export async function listCover(context: WorkerContext, input: { patient: string }) {
  const { client, patient, options, acts } = await requireInCharge(context, input.patient);
  const covers = await followState(
    client,
    (get, { timeMs }) => {
      const covering = positionsOf(get, patient, { timeMs, isWanted: (ground) => ground === 'cover' });
      return readCovers(get, patient).filter(
        ({ doctor, untilMs }) =>
          timeMs < untilMs && covering.some(({ person }) => equalBytes(person, doctor)),
      );
    },
    options,
  );
  const who = await lookUpPeople(
    client,
    covers.map(({ doctor }) => doctor),
    options,
  );
  return {
    canName: acts.includes('name-cover'),
    rows: covers.map(({ doctor, by, untilMs }) => ({
      id: toHex(doctor),
      by: toHex(by),
      name: who(doctor).name,
      untilMs,
      canEnd: acts.includes('end-access') || [doctor, by].some((id) => equalBytes(id, client.keys.id)),
    })),
  };
}

export const nameCover = transaction(
  ({ client, options }, { patient, doctor, untilMs }: { patient: string; doctor: string; untilMs: number }) =>
    client.guardians.cover({ patient: parseHexId(patient), doctors: [parseHexId(doctor)], untilMs }, options),
);

export const endCover = transaction(
  ({ client, options }, { patient, doctor }: { patient: string; doctor: string }) =>
    client.guardians.endCover(parseHexId(patient), parseHexId(doctor), options),
);
