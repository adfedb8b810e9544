/** The answers to an invitation, by the patient, a guardian or a doctor. */
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  loadResearch,
  monthAt,
  monthsBetween,
  PERIOD_ALL,
  purposeOf,
  studyPurpose,
  type Study,
} from '#client/clinical';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import { createChartContext } from '../../reading/entries/context.ts';
import { planShare } from '../share.ts';
import { buildDisplayContext } from '../../records/store/versions.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { GivenShare } from '../../records/sharing/given-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isWithheld } from '../../records/marks/marks.ts';
import {
  checkConsent,
  enrolmentOf,
  readPerson,
  recordRefusal,
  sharesOfStudy,
  type StudyRef,
} from './consent.ts';
import { CONSENT_BASES, OTHERS_MAX, type ConsentBasis, type Enrolment } from './enrolment.ts';
import { findInvitation, findRequest, openInvitation, type Invitation } from './invitation.ts';
import type { StudyContext } from './studies.ts';

/** An invitation that was accepted for a patient. */
export interface Participation extends Study {
  readonly request: Uint8Array;
  readonly consentBy: 'patient' | 'guardian' | 'doctor';
  readonly basis: ConsentBasis | undefined;
  /** One share for each data manager. */
  readonly shares: readonly GivenShare[];
}

const studyRefOf = ({ study }: Invitation): StudyRef => ({
  key: study.protocol.toUpperCase(),
  managers: study.managers.map((id) => toHex(id)),
});

const runningUnder = (request: Uint8Array, shares: readonly GivenShare[]): GivenShare[] =>
  shares.filter((share) => share.state === 'running' && enrolmentOf(share)?.request === toHex(request));

/** See `Studies.accept`. */
export async function accept(
  context: StudyContext,
  id: Uint8Array,
  { basis, ...options }: CallOptions & { readonly basis?: ConsentBasis | undefined },
): Promise<{ height: number }> {
  const { client, connection, keyrings } = context;
  const now = (): number => connection.clock.now();
  const invitation = await findInvitation(context, id, options);
  if (invitation === undefined) throw new ClientError('not-found', { what: 'invitation' });
  const { request, study } = invitation;
  const { patient } = request;
  if (!(await client.care.standing(patient, options)).acts.has('share'))
    throw errorFor('not-permitted', {
      what: 'only the patient, a guardian or one of her doctors can accept',
    });
  const shares = await client.sharing.given(patient, options);
  const [newest] = runningUnder(id, shares);
  if (request.status === 'granted' && newest) {
    const { issuer, delegate, terms, parts } = newest;
    const answered = { height: parts[0]?.height ?? 0 };
    if (!equalBytes(issuer, client.keys.id) || !equalBytes(delegate, request.from)) return answered;
    const share = { invitation, shares, enrolment: terms?.enrolment ?? '', delegate };
    return await shareWith(context, share, options).catch((error: unknown) => {
      // An answer under former keys is not recognised, and the ledger refuses a second one.
      if (!isLedgerRefusal(error, 'wrong-status')) throw error;
      return answered;
    });
  }

  const people = await Promise.all(study.managers.map((manager) => keyrings.person(manager, options)));
  const active = people.flatMap(({ id: one, role, status }) =>
    role === 'researcher' && status === 'active' ? [one] : [],
  );
  const others = active.filter((one) => !equalBytes(one, request.from));
  if (request.status !== 'open' || study.endsAtMs <= now() || others.length === active.length)
    throw errorFor('invitation-closed');
  const ref = studyRefOf(invitation);
  const by = await checkConsent(context, { patient, study: ref, basis }, options);
  if (by === 'doctor' && !CONSENT_BASES.some((known) => known === basis)) throw errorFor('basis-needed');

  const first = sharesOfStudy(shares, ref)
    .flatMap((share) => enrolmentOf(share) ?? [])
    .at(-1);
  const enrolment = JSON.stringify({
    request: toHex(id),
    secret: first?.secret ?? toHex(client.backend.random(32)),
    sinceMs: first?.sinceMs ?? now(),
    by,
    basis: by === 'doctor' ? basis : undefined,
    facts: await readFacts(context, patient, options),
  } satisfies Enrolment);
  for (const delegate of others)
    await shareWith(context, { invitation, shares, enrolment, delegate }, options);
  // The sender's first grant closes the request, so that share comes last.
  return await shareWith(context, { invitation, shares, enrolment, delegate: request.from }, options);
}

interface ManagerShare {
  readonly invitation: Invitation;
  /** The patient's shares before this answer. */
  readonly shares: readonly GivenShare[];
  readonly enrolment: string;
  readonly delegate: Uint8Array;
}

/** Gives one manager a share, or the parts that the caller's interrupted answer did not give. */
async function shareWith(
  { client, connection }: StudyContext,
  { invitation: { request, study }, shares, enrolment, delegate }: ManagerShare,
  options: CallOptions,
): Promise<{ height: number }> {
  const now = (): number => connection.clock.now();
  const { id, patient, from } = request;
  const months = study.from && [...monthsBetween(study.from, monthAt(now())), PERIOD_ALL];
  const terms = {
    categories: study.categories,
    expiresAtMs: study.endsAtMs,
    purpose: studyPurpose(study),
    includeNew: true,
    ...(months && { months, includeCurrent: true }),
  };
  const party = { delegate, ...(equalBytes(delegate, from) && { request: id }) };
  // The request identifies the act. Shares that have ended since an earlier answer must be given anew.
  const ended = shares.filter(
    (one) =>
      one.state !== 'running' &&
      equalBytes(one.delegate, delegate) &&
      enrolmentOf(one)?.request === toHex(id),
  );
  const key = `${toHex(id)} ${ended.length}`;
  const plan = await planShare(createChartContext(client, { patient }, now), { ...terms, ...party }, options);
  const { height } = await client.sharing.grantInParts({ ...plan, enrolment, key, input: party }, options);
  return { height };
}

async function readFacts(
  context: StudyContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Enrolment['facts']> {
  const [{ person, records }, marks, { personFacts }] = await Promise.all([
    readPerson(context, patient, options),
    context.client.records.marks({ patient }, options),
    loadResearch(),
  ]);
  const { sex, born, others } = personFacts(buildDisplayContext(records, person));
  const shared = records.filter(({ hit }) => !isWithheld(marks, hit.recordId));
  const living = person && { ...person, deceasedBoolean: undefined, deceasedDateTime: undefined };
  const { died } = personFacts(buildDisplayContext(shared, living));
  return { sex, born, died, others: others?.slice(0, OTHERS_MAX) };
}

/** See `Studies.decline`. */
export async function decline(
  context: StudyContext,
  id: Uint8Array,
  options: CallOptions,
): Promise<Submitted> {
  const { sharing, care } = context.client;
  const request = await findRequest(context, id, options);
  if (request.status !== 'open') throw errorFor('invitation-closed');
  const invitation = await openInvitation(context, request, options);
  if (invitation !== undefined && (await care.standing(request.patient, options)).acts.has('share')) {
    // An acceptance that was interrupted has left shares for some of the managers.
    for (const { parts } of runningUnder(id, await sharing.given(request.patient, options)))
      for (const part of parts) if (part.revokedHeight === null) await sharing.revokeGrants(part.id, options);
    // Somebody who cannot write can still refuse. The refusal then covers all of this researcher's studies.
    await recordRefusal(context, request, studyRefOf(invitation), options).catch((error: unknown) => {
      if (!(error instanceof ClientError) || !['no-access', 'refused'].includes(error.code)) throw error;
    });
  }
  return await sharing.refuseRequest(request, undefined, options);
}

/** See `Studies.joined`. */
export async function joined(
  { client }: StudyContext,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Participation[]> {
  const all = await client.sharing.given(patient, options);
  return [...Map.groupBy(all, (share) => enrolmentOf(share)?.request).values()].flatMap((shares) => {
    const [enrolment, study] = [
      shares[0] && enrolmentOf(shares[0]),
      purposeOf(shares[0]?.terms?.purpose ?? '')?.study,
    ];
    if (!enrolment || !study) return [];
    return {
      ...study,
      request: fromHex(enrolment.request),
      consentBy: enrolment.by,
      basis: enrolment.basis,
      shares,
    };
  });
}
