/** Loads the latest vital signs for rows of a patient list, from people and devices alike. */
import { whenOf, type When } from '#base';
import { equalBytes, toHex } from '#crypto';
import type { Phrase } from '#client/clinical';
import { treatingShares } from '#consensus/ledger';
import {
  ClientError,
  followState,
  isInCharge,
  mapPerClient,
  NewestSigns,
  recordVersion,
  scoredSets,
  tolerateFailure,
  withoutAudit,
  type KnownValue,
  type ScoredSet,
} from '#client/sdk';
import { newestFirst } from '../../i18n/local-time.ts';
import { careIndex } from '../care-index.ts';
import { parseHexId } from '../directory.ts';
import { chartOf, listChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { latestVitals, type VitalView } from '../record/measurements/vitals.ts';
import { loadPatientIdentity } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { shareAccess, sharedChart } from '../sharing/share-reader.ts';
import { openTogether } from './ward-banners.ts';
import { WARD_PATIENTS_MAX } from './ward-list.ts';

interface WardValue extends Pick<
  VitalView,
  'code' | 'value' | 'reading' | 'details' | 'flags' | 'unchecked'
> {
  /** The source's name for a value that only seems to be this sign. */
  unconfirmed?: Phrase;
}

/** `none`: nothing was recorded recently. `unread`: it is unknown whether anything was. */
export type LatestObservations =
  | {
      /** The newest value of each sign, grouped by their time, newest first. */
      moments: {
        when: When;
        values: WardValue[];
      }[];
      news2: ScoredSet | undefined;
      /** Set if a recent record was not opened, which may have a newer value. */
      isPartial?: true;
    }
  | 'none'
  | 'unread';

interface Row {
  latest: LatestObservations;
  /** Whether reading again gives the same, for as long as the chart does not change. */
  isSettled: boolean;
}

const UNREAD: Row = { latest: 'unread', isSettled: false };

/** The rows read during this sign-in, keyed by patient. */
const remembered = mapPerClient<Row & { version: string }>();

/**
 * Returns the latest observations, keyed by the patient's hex id. It is a separate call, so that it does not
 * delay the allergies.
 */
export async function getLatestObservations(
  context: WorkerContext,
  { patients }: { patients: readonly string[] },
): Promise<Record<string, LatestObservations>> {
  if (patients.length > WARD_PATIENTS_MAX) throw new ClientError('input-invalid', { what: 'patients' });
  if (patients.length === 0) return {};
  const index = await careIndex(context);
  const last = remembered(context.signedIn().client);
  const grants = await treatingGrants(
    context,
    patients.filter((id) => {
      const entry = index.find(id);
      return entry === undefined || !(isInCharge(entry) || index.fullPeriods(entry).length > 0);
    }),
  );
  const versions = new Map(
    patients.map((id) => {
      const entry = index.find(id);
      // Undoing a merge writes no record, but changes the revision.
      return [id, entry ? `${recordVersion(entry)} ${withoutAudit(entry.facts.revision)}` : ''];
    }),
  );
  const isOutdated = (id: string): boolean => {
    const { version, isSettled = false } = last.get(id) ?? {};
    return version !== versions.get(id) || !isSettled;
  };
  // The care index does not follow shared charts, so their values are not remembered.
  const [own, shared] = await Promise.all([
    readRows(
      context,
      patients.filter((id) => !grants.has(id) && isOutdated(id)),
    ),
    Promise.all([...grants].map(async ([id, grant]) => [id, await readShared(context, grant)] as const)),
  ]);
  for (const [id, row] of own) last.set(id, { version: versions.get(id) ?? '', ...row });
  return Object.fromEntries([
    ...patients.map((id) => [id, last.get(id)?.latest ?? 'unread'] as const),
    ...shared,
  ]);
}

/** For each of these patients whom the user treats through a share, its grant. All ids are hex. */
async function treatingGrants(
  { signedIn, signal }: WorkerContext,
  patients: readonly string[],
): Promise<Map<string, string>> {
  if (patients.length === 0) return new Map();
  const { client } = signedIn();
  const found = await followState(
    client,
    (get, block) =>
      patients.flatMap((id) =>
        treatingShares(get, parseHexId(id), block)
          .filter(({ delegate }) => equalBytes(delegate, client.keys.id))
          .map(({ grant }) => [id, toHex(grant)] as const),
      ),
    { signal },
  );
  return new Map(found);
}

async function readShared(context: WorkerContext, grant: string): Promise<LatestObservations> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, known: new Map<string, KnownValue>() };
  const read = async (): Promise<LatestObservations> => {
    const chart = await shareAccess({ client, options }, sharedChart(client, grant));
    return (await readRow(chart, signsOf(chart))).latest;
  };
  return (await read().catch(tolerateFailure(context))) ?? 'unread';
}

const signsOf = (chart: ChartAccess): NewestSigns => new NewestSigns(chartOf(chart).records, chart.options);

async function readRows(
  context: WorkerContext,
  patients: readonly string[],
): Promise<(readonly [string, Row])[]> {
  const known = new Map<string, KnownValue>();
  const rows = patients
    .map((id) => listChartAccess(context, id, known))
    .map((chart) => ({ chart, signs: signsOf(chart) }));
  const tolerate = tolerateFailure(context);
  const guesses = await Promise.all(rows.map(({ signs }) => signs.guess().catch(tolerate)));
  const hits = guesses.flatMap((some) => some ?? []);
  // One patient's failure fails the shared batch, and the others' records are then opened by themselves.
  if (rows[0] !== undefined && hits.length > 0) await openTogether(rows[0].chart, hits).catch(tolerate);
  const entries = rows.map(async ({ chart, signs }, i) => {
    const row = guesses[i] && (await readRow(chart, signs).catch(tolerate));
    return [toHex(chart.patient), row ?? UNREAD] as const;
  });
  return await Promise.all(entries);
}

async function readRow(chart: ChartAccess, signs: NewestSigns): Promise<Row> {
  let birthDate: string | undefined;
  const { series, unconfirmed, score, isComplete, isCapped, isEmpty } = await signs.read(async (records) => {
    // Use the chart's display context, so that values are flagged with the same age and limits as in the chart.
    const context = await loadDisplayContext(chart, records);
    birthDate = context.birthDate;
    return { context, score: scoredSets(records, context)[0] };
  });
  const vitals: (WardValue & Pick<VitalView, 'when'>)[] = [
    ...latestVitals(series),
    ...unconfirmed.map(({ name, written, timeMs, ...one }) => ({
      ...one,
      unconfirmed: name,
      when: whenOf(written, timeMs),
    })),
  ];
  const isSettled = isComplete && (vitals.length === 0 || (await isAgeRead(chart, birthDate)));
  const isPartial = !isSettled || isCapped;
  if (vitals.length === 0) return { latest: isEmpty && !isPartial ? 'none' : 'unread', isSettled };
  const moments = [...Map.groupBy(vitals, ({ when }) => when)].map(([when, same]) => ({
    when,
    values: same.map(({ code, value, reading, details, flags, unchecked, unconfirmed: name }) => ({
      code,
      value,
      ...(reading && { reading }),
      ...(details && { details }),
      flags,
      ...(unchecked && { unchecked }),
      ...(name && { unconfirmed: name }),
    })),
  }));
  moments.sort(newestFirst);
  return { latest: { moments, news2: score, ...(isPartial && { isPartial }) }, isSettled };
}

/** False if the birth date failed to load, in which case a child's values were flagged by adult limits. */
async function isAgeRead(chart: ChartAccess, birthDate: string | undefined): Promise<boolean> {
  if (birthDate !== undefined || chart.share !== undefined) return true;
  const person = await loadPatientIdentity(chart).catch(tolerateFailure(chart.options));
  return person?.born === '';
}
