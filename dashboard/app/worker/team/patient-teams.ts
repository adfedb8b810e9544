/** The calls with which a patient or guardian manages the patient's teams and card. */
import { equalBytes } from '#crypto';
import { writeOwnerOnce } from '#client/sdk';
import { lookUpPerson, parseHexId } from '../directory.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { areTeamsAvailable } from './teams.ts';

/** Whether the network has cards, and whether this patient has one. */
export async function getCardStatus(context: WorkerContext, input: WriteTarget) {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const [{ card }, hasTeams] = await Promise.all([
    client.carePeriods.of(patient, options),
    areTeamsAvailable(client, options),
  ]);
  return { hasTeams, hasCard: card !== null };
}

export async function barTeam(context: WorkerContext, input: WriteTarget & { team: string }) {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const { height } = await client.carePeriods.bar(patient, parseHexId(input.team), options);
  return { height };
}

export async function blockCard(context: WorkerContext, input: WriteTarget) {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const { height } = await client.cards.block(patient, options);
  return { height };
}

/** Replaces the patient's card, and returns the details to print on the new one. */
export async function issueOwnCard(context: WorkerContext, input: WriteTarget) {
  const chart = await requireWriteAccess(context, input.patient);
  const { client, patient, options } = chart;
  if (equalBytes(patient, client.keys.id)) await writeOwnerOnce(client, patient, options);
  // Read the details before issuing the card, because a later failure would lose the only copy of it.
  const [identity, person] = await Promise.all([
    tryLoadPatientIdentity(chart),
    lookUpPerson(client, patient, options),
  ]);
  const { card } = await client.cards.issue(patient, options);
  return { card, name: identity.name || person.name, home: person.home };
}
