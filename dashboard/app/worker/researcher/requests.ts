import { toHex } from '#crypto';
import { readGrant, stateKeys } from '#consensus/ledger';
import { readShareStates, type StudyTerms } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';

/** A request that this researcher sent. */
export interface SentRequestRow {
  id: string;
  patient: string;
  /** Who was asked: the patient, or the doctor in charge. */
  to: string;
  toName: string;
  isPatient: boolean;
  /** The request's status or, once its share has ended, that share's state. */
  state: string;
  sentAtMs: number;
  height: number;
  /** The reason for a refusal, if one was given. */
  refusal: string;
}

interface AskInput {
  patient: string;
  /** The recipient; empty to ask the patient. */
  to: string;
  study: Omit<StudyTerms, 'managers'> & { managers: readonly string[] };
}

export async function listSentRequests(context: WorkerContext): Promise<SentRequestRow[]> {
  const { client, options } = callerOf(context);
  const requests = await client.sharing.sent(options);
  const recipients = requests.map(({ to }) => to);
  const given = requests.flatMap(({ grant }) => (grant ? [grant] : []));
  const [who, { get }] = await Promise.all([
    lookUpPeople(client, recipients, options),
    client.read(given.map(stateKeys.grant), options),
  ]);
  const grants = given.flatMap((id) => readGrant(get, id) ?? []);
  const stateOf = await readShareStates(client, grants, options);
  const ended = new Map(
    grants.flatMap((grant) =>
      stateOf(grant) === 'running' ? [] : [[toHex(grant.id), stateOf(grant)] as const],
    ),
  );
  const rows = await Promise.all(
    requests.map(async (request): Promise<SentRequestRow> => {
      const [patient, to] = [toHex(request.patient), toHex(request.to)];
      return {
        id: toHex(request.id),
        patient,
        to,
        toName: who(to).name,
        isPatient: patient === to,
        state: (request.grant && ended.get(toHex(request.grant))) ?? request.status,
        sentAtMs: request.timeMs,
        height: request.height,
        refusal: (await client.sharing.refusal(request, options)) ?? '',
      };
    }),
  );
  return rows.toSorted((a, b) => b.height - a.height);
}

export const sendStudyRequest = transaction(({ client, options }, { patient, to, study }: AskInput) => {
  const managers = study.managers.map((id) => parseHexId(id));
  return client.studies.invite(
    { patient: parseHexId(patient), to: parseHexId(to || patient), study: { ...study, managers } },
    options,
  );
});
