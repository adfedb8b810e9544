/** A closed record, as its patient or a guardian sees it. This reads only entries about that patient. */
import { encode, equalBytes, toHex } from '#crypto';
import {
  decodeAnyTransaction,
  hasLeftNetwork,
  JOINT_ACT_LIFETIME_MS,
  jointActId,
  mayReopenOwn,
  readCare,
  readGuardians,
  readPerson,
  RULES,
  rulesAt,
  STATE,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { followState, type PhrClient } from '#client/sdk';
import { loadReadMarks, saveReadMarks, termMark } from '../browser-store/read-marks.ts';
import { institutionDisplayName, parseHexId } from '../directory.ts';
import { readEmergencySetting } from '../emergency-setting.ts';
import { unconfirmed } from '../people/lists.ts';
import type { WriteTarget } from '../record/resolve-access.ts';
import { callerOf, transaction, type Caller, type WorkerContext } from '../rpc/context.ts';

/** The number of the account's newest events that are searched for a reopening. */
const EVENTS_MAX = 8;

/** Whether the user can ask to reopen the record, and otherwise why not. */
type Reopening = 'possible' | 'requested' | 'needs-vote' | 'needs-keys' | 'needs-move' | 'suspended';

export type ClosureView =
  | { kind: 'closed'; reason: 'death' | 'duplicate'; home: string; reopening: Reopening }
  | { kind: 'reopened'; height: number; needsCard: boolean; needsEmergencyAccess: boolean }
  | null;

const patientOf = ({ keys }: PhrClient, { patient }: WriteTarget): Uint8Array =>
  patient ? parseHexId(patient) : keys.id;

const markOf = (client: PhrClient, patient: Uint8Array): string =>
  termMark(client, `reopened ${toHex(patient)}`);

export async function getClosure(context: WorkerContext, input: WriteTarget): Promise<ClosureView> {
  const { client, options } = callerOf(context);
  const patient = patientOf(client, input);
  const [{ care, home, reopening }, emergency] = await Promise.all([
    followState(
      client,
      (get, block) => {
        const found = { care: readCare(get, patient), home: readPerson(get, patient)?.home };
        const isClosed = found.care.closure !== null;
        return {
          ...found,
          reopening: isClosed ? readReopening(get, patient, client.keys.id, block) : undefined,
        };
      },
      options,
    ),
    readEmergencySetting(client, patient, options),
  ]);
  if (care.closure && home && reopening)
    return {
      kind: 'closed',
      reason: care.closure.reason,
      home: institutionDisplayName(client, home),
      reopening,
    };
  if (context.signedIn().person.state === 'suspended') return null;
  const needsCard = care.card === null;
  if (!needsCard && emergency.kind !== 'off') return null;
  const height = await findReopening({ client, options }, patient);
  if (height === undefined) return null;
  // Emergency access that was turned on and off again since then is her own choice.
  const needsEmergencyAccess = emergency.kind === 'off' && emergency.height < height;
  const isSeen = height <= ((await loadReadMarks(client)).get(markOf(client, patient))?.height ?? 0);
  if (isSeen || !(needsCard || needsEmergencyAccess)) return null;
  const { acts } = await client.care.standing(patient, options);
  return acts.has('choose-care') ? { kind: 'reopened', height, needsCard, needsEmergencyAccess } : null;
}

function readReopening(get: Get, patient: Uint8Array, user: Uint8Array, block: Moment): Reopening {
  const { timeMs, height } = block;
  const home = readPerson(get, patient)?.home;
  if (readPerson(get, user)?.status === 'suspended') return 'suspended';
  if (rulesAt(get, height + 1) < RULES.reopening) return 'needs-vote';
  if (!mayReopenOwn(get, patient, user, block)) return 'needs-keys';
  if (home === undefined || hasLeftNetwork(get, home, block)) return 'needs-move';
  const act = STATE.jointAct.read(get, jointActId(home, 'person.close', encode({ patient, closure: null })));
  const isRequested =
    act !== undefined &&
    timeMs < act.timeMs + JOINT_ACT_LIFETIME_MS &&
    [patient, ...readGuardians(get, patient, timeMs)].some((id) => equalBytes(id, act.by)) &&
    mayReopenOwn(get, patient, act.by, block);
  return isRequested ? 'requested' : 'possible';
}

/** The block in which an open record was last reopened. The state keeps no trace of that. */
async function findReopening({ client, options }: Caller, patient: Uint8Array): Promise<number | undefined> {
  const { entries } = await client.people
    .acts(patient, { ...options, limit: EVENTS_MAX, withoutChain: true })
    .catch(unconfirmed);
  const event = entries.find(
    ({ kind, about }) => kind === 'person.close' && about.some((id) => equalBytes(id, patient)),
  );
  if (event === undefined) return undefined;
  // The event can also be a request to close the record, which nobody has approved.
  const { transactions } = await client.chain.block(event.height, options);
  const sent = transactions
    .map((wire) => decodeAnyTransaction(wire))
    .find(({ hash }) => equalBytes(hash, event.transaction))?.transaction;
  return sent?.kind === 'person.close' && sent.body.closure === null ? event.height : undefined;
}

export const requestReopening = transaction(({ client, options }, input: WriteTarget) =>
  client.cards.close(patientOf(client, input), null, options),
);

export async function dismissReopening(
  context: WorkerContext,
  input: WriteTarget & { height: number },
): Promise<true> {
  const { client } = callerOf(context);
  const mark = { height: input.height, records: 0, unread: 0 };
  await saveReadMarks(client, new Map([[markOf(client, patientOf(client, input)), mark]]));
  return true;
}
