import { toHex } from '#crypto';
import {
  ClientError,
  readableProfile,
  scopeOf,
  sharesAmong,
  withView,
  type PhrClient,
  type ReceivedShare,
  type SharedOpening,
  type ShareState,
  type ShareTerms,
  type Treatment,
} from '#client/sdk';
import { purposeOf } from '#client/clinical';
import { loadReadMarks } from '../browser-store/read-marks.ts';
import { institutionNames, lookUpPerson, parseHexId } from '../directory.ts';
import { sharedChart, sharedChartAccess } from '../sharing/share-reader.ts';
import type { PatientIdentityView } from '../record/patient-identity.ts';
import { namesOfPatients } from './known-patients.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { markShareSeen } from './new-shares.ts';
import { ownReceiptView, type ReceiptView } from './receipts.ts';

/** A share received by this doctor, with its decrypted terms. */
export interface SharedGrant {
  id: string;
  patient: string;
  /** The patient's identity as given by the issuer; empty if it was not given. */
  person: PatientIdentityView;
  /** A FHIR gender, if the issuer gave it. */
  sex: string | undefined;
  /** The issuer's covering message. */
  message: string;
  issuer: string;
  issuerName: string;
  issuerRole: string;
  /** A doctor's contact details; empty for a patient, whose application is private. */
  issuerContact: string;
  home: string;
  createdMs: number;
  expiresAtMs: number;
  state: ShareState;
  mayTreat: boolean;
  isWholeHistory: boolean;
  gap: ReceivedShare['gap'];
  threshold: number;
  categories: string[];
  /** Groups of categories with their months, in order. Current entries may come from further back. */
  periods: ShareTerms['scope'];
  /** A v3-ActReason code, or the issuer's free text. */
  purpose: string;
  /** The hex id of the share that it extends. */
  lengthens?: string;
}

/** The records opened through the institutions, and their receipts. */
export interface OpeningReceipts {
  count: number;
  /** The patient's audit list contains the entries up to this block. */
  height: number;
  receipts: ReceiptView[];
  /** The names of the institutions that gave false answers. */
  liars: string[];
  refusals: string[];
}

/** The shares that have neither expired nor been stopped. `listEndedShares` has the others. */
export async function listSharedWithMe(given: WorkerContext): Promise<SharedGrant[]> {
  if (given.signedIn().person.role !== 'doctor') return [];
  const context = { ...given, action: withView(given.action ?? {}) };
  const { client, options } = callerOf(context);
  const shares = await sharesAmong(client, await client.sharing.currentReceived(options), options);
  const rows = await Promise.all(shares.map((share) => shareRow(context, share)));
  return rows.toSorted((a, b) => b.createdMs - a.createdMs);
}

/** A share, with the doctor's other treatment shares of the same patient that join it in one chart. */
export interface SharedChartView extends SharedGrant {
  others: SharedGrant[];
  treatment: Treatment | undefined;
  /** The hex ids of the shares that it extends or that extend it. Each has its own replies. */
  otherTerms: string[];
}

export async function getSharedGrant(
  context: WorkerContext,
  input: { grant: string },
): Promise<SharedChartView> {
  const { client, options } = callerOf(context);
  // The page searches the chart next. A failure is reported when the result is needed.
  if (options.known)
    void Promise.allSettled([
      client.sharing.prefetch(parseHexId(input.grant), options),
      loadReadMarks(client),
    ]);
  const source = sharedChart(client, input.grant).records.share;
  await source?.refresh(options);
  const shares = (await source?.shares(options)) ?? [];
  const [, treatment, named, ...others] = await Promise.all([
    markShareSeen(
      client,
      shares.flatMap(({ parts }) => parts),
    ),
    source?.treatment(options),
    ...shares.map((share) => shareRow(context, share)),
  ]);
  if (named === undefined) throw new ClientError('not-found', { what: 'grant' });
  return { ...named, others, treatment, otherTerms: await otherTermsOf(context, named, others) };
}

/** Only an extension's terms name its original, so the ended shares in between must be opened. */
async function otherTermsOf(
  context: WorkerContext,
  share: SharedGrant,
  others: readonly SharedGrant[],
): Promise<string[]> {
  const { client, options } = callerOf(context);
  const { id, lengthens } = share;
  if (lengthens === undefined) return others.flatMap((one) => (one.lengthens === id ? one.id : []));
  const received = await client.sharing.receivedOf([parseHexId(share.patient)], options);
  const sinceMs = received.find((one) => toHex(one.id) === lengthens)?.timeMs ?? 0;
  const later = received.filter(({ issuer, timeMs }) => toHex(issuer) === share.issuer && timeMs >= sinceMs);
  return (await sharesAmong(client, later, options))
    .filter((one) => (one.lengthens ?? toHex(one.grant.id)) === lengthens)
    .map(({ grant }) => toHex(grant.id))
    .filter((one) => one !== id);
}

export async function shareRow(
  context: WorkerContext,
  { grant, state, terms, letter, gap, mayTreat, isWholeHistory, lengthens }: ReceivedShare,
): Promise<SharedGrant> {
  const { client, options } = callerOf(context);
  const patient = toHex(grant.patient);
  const [person, issuer] = await Promise.all([
    client.people.find(grant.issuer, options),
    lookUpPerson(client, grant.issuer, options),
  ]);
  const profile = person?.role === 'doctor' ? await readableProfile(client, person, options) : null;
  const compartments = terms?.compartments.map(({ compartment }) => compartment.name) ?? [];
  const identity = { name: letter.patient, born: letter.born };
  const known =
    identity.name === '' && gap !== 'erased'
      ? await namesOfPatients(context, [patient])
      : new Map<string, PatientIdentityView>();
  return {
    id: toHex(grant.id),
    patient,
    person: known.get(patient) ?? identity,
    sex: letter.sex,
    message: letter.message,
    issuer: issuer.id,
    issuerName: issuer.name,
    issuerRole: issuer.role,
    issuerContact: profile?.contact ?? '',
    home: issuer.home,
    createdMs: grant.timeMs,
    expiresAtMs: grant.expiresAtMs,
    state,
    mayTreat,
    isWholeHistory,
    gap,
    threshold: grant.threshold,
    categories: [...new Set(compartments.map(({ category }) => category))],
    periods: scopeOf(compartments),
    purpose: purposeOf(terms?.purpose ?? '')?.code ?? terms?.purpose ?? '',
    ...(lengthens && { lengthens }),
  };
}

/**
 * Reports what has been opened under a share during this sign-in, and again after each opening until the page
 * is left.
 */
export async function watchOpenings(
  context: WorkerContext,
  input: { grant: string },
): Promise<OpeningReceipts> {
  const { client, share, options } = await sharedChartAccess(context, input.grant);
  const { records } = share.chart;
  const { openings = [], watchers } = records.share ?? {};
  const now = async (): Promise<OpeningReceipts> => ({
    height: (await client.head(options)).height,
    count: records.opened.size,
    receipts: openings.flatMap(({ receipts, accesses }) =>
      receipts.map((bytes, i) =>
        ownReceiptView(`receipt-${toHex(accesses[i] ?? new Uint8Array()).slice(0, 16)}.json`, bytes),
      ),
    ),
    ...proxyFaults(client, openings),
  });
  const { promise, reject } = Promise.withResolvers<never>();
  const tell = (): void => void now().then(context.part, reject);
  context.signal.throwIfAborted();
  context.signal.addEventListener('abort', () => reject(context.signal.reason), { once: true });
  watchers?.add(tell);
  tell();
  return await promise.finally(() => watchers?.delete(tell));
}

/** The proxies that gave false answers, and those that did not take part. */
export function proxyFaults(
  client: PhrClient,
  openings: readonly {
    liars: readonly { node: Uint8Array }[];
    refusals: SharedOpening['refusals'];
  }[],
): Pick<OpeningReceipts, 'liars' | 'refusals'> {
  const named = (nodes: Uint8Array[]): string[] => institutionNames(client, nodes);
  return {
    liars: named(openings.flatMap(({ liars }) => liars.map(({ node }) => node))),
    refusals: named(openings.flatMap(({ refusals }) => refusals.map(({ node }) => parseHexId(node)))),
  };
}
