/** Names the people whom an alert concerns, and submits the user's decision about it. */
import { equalBytes, fromHex, toHex } from '#crypto';
import { ClientError, writeOwnerOnce, type Submitted } from '#client/sdk';
import { callOptions, transaction, type Caller, type WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';
import { listChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import type { Alert } from './alerts.ts';

/** Ids and keys are hex. `person` is the subject of the decision. */
export type Decision = { person: string } & (
  | { act: 'stop-recovery' | 'hold-recovery' | 'cancel-erasure' }
  /** These two decisions concern the whole account. */
  | { act: 'request-erasure' | 'erase-without-duplicates' }
  | { act: 'endorse-recovery'; key: string }
  | { act: 'accept-guardian' | 'vouch-guardian' | 'end-guardian'; guardian: string }
  | { act: 'accept-renewal' | 'vouch-renewal'; guardian: string }
  | { act: 'complete-erasure'; records: string[] | null }
);

/** Names by id, as far as the user may know them. A suspended account can read none. */
export async function namesIn(
  context: WorkerContext,
  alerts: readonly Alert[],
): Promise<Record<string, string>> {
  const { client, person: user } = context.signedIn();
  const options = callOptions(context);
  const names: Record<string, string> = { [user.id]: user.name };
  if (user.state === 'suspended') return names;
  for (const person of new Set(alerts.map((alert) => alert.person))) {
    if (user.role === 'doctor' && person !== user.id) {
      names[person] = (await tryLoadPatientIdentity(listChartAccess(context, person))).name;
      continue;
    }
    for (const one of await client.guardians.of(parseHexId(person), options)) {
      const guardian = toHex(one.guardian);
      if (person !== user.id && guardian !== user.id) continue;
      // Tolerate a missing name. Administrators provide it, and must not be able to hide an alert by
      // withholding it.
      names[person === user.id ? guardian : person] = await client.guardians
        .otherName(one, options)
        .catch(() => '');
    }
  }
  return names;
}

export const decide = transaction(submitDecision);

async function submitDecision({ client, options }: Caller, decision: Decision): Promise<Submitted> {
  const person = parseHexId(decision.person);
  switch (decision.act) {
    case 'stop-recovery':
    case 'hold-recovery':
      return await client.recoveries.veto(person, options);
    case 'endorse-recovery': {
      const recovery = await client.recoveries.find(person, options);
      if (recovery === undefined || !equalBytes(recovery.keys.sign, fromHex(decision.key)))
        throw new ClientError('not-found', { what: 'recovery' });
      return await client.recoveries.endorse(recovery, options);
    }
    case 'accept-guardian':
      // The guardian's pages take the patient's name from the record.
      await writeOwnerOnce(client, client.keys.id, options);
      return await client.guardians.accept(parseHexId(decision.guardian), options);
    case 'vouch-guardian':
    case 'accept-renewal':
    case 'vouch-renewal':
      return await client.guardians.vouch(person, parseHexId(decision.guardian), options);
    case 'end-guardian':
      return await client.guardians.end(person, parseHexId(decision.guardian), options);
    case 'request-erasure':
      return await client.erasure.request(person, 'person', options);
    case 'cancel-erasure':
      return await client.erasure.cancel(person, options);
    case 'erase-without-duplicates':
      return await client.erasure.erasePerson(person, { ...options, leaveDuplicates: true });
    case 'complete-erasure':
      return decision.records === null
        ? await client.erasure.erasePerson(person, options)
        : await client.erasure.erase(person, decision.records.map(parseHexId), options);
  }
}
