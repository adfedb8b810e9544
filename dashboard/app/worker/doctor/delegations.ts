import { fromHex, toHex } from '#crypto';
import { listCountKey, readCount, type Grant } from '#consensus/ledger';
import { readShareStates, UNNAMED_PATIENT, type GivenShare } from '#client/sdk';
import { lookUpPeople } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { shareRow, type ShareRow } from '../sharing/share-calls.ts';
import { chartOf, patientChartAccess, requireInCharge, type ChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { careIndex } from '../care-index.ts';

/** A share of the record of one of this doctor's patients. */
export interface Delegation extends ShareRow {
  patient: string;
  patientName: string;
  isMine: boolean;
  /** Empty if the patient or a guardian gave it. */
  issuerName: string;
}

/** The shares that this doctor gave or, with `patient`, all shares of that patient. */
export async function listDelegations(
  context: WorkerContext,
  only?: { patient: string },
): Promise<Delegation[]> {
  const { client } = context.signedIn();
  const own = toHex(client.keys.id);
  const isListed = ({ issuer }: { issuer: Uint8Array }): boolean =>
    only !== undefined || toHex(issuer) === own;
  const patients = only
    ? [{ ...(await requireInCharge(context, only.patient, 'share')), hasKeys: true }]
    : await patientsWithShares(context);
  const perPatient = await Promise.all(
    patients.map(async ({ patient, hasKeys }): Promise<Delegation[]> => {
      const chart = patientChartAccess(context, toHex(patient));
      const grants = (await client.sharing.grantsOf(patient, chart.options)).filter(isListed);
      if (grants.length === 0) return [];
      const people = grants.flatMap(({ delegate, issuer }) => (only ? [delegate, issuer] : [delegate]));
      const [shares, person, who] = await Promise.all([
        chartOf(chart)
          .shares(chart.options)
          .catch(() => sharesWithoutTerms(chart, grants)),
        hasKeys ? tryLoadPatientIdentity(chart) : UNNAMED_PATIENT,
        lookUpPeople(client, people, chart.options),
      ]);
      return shares.filter(isListed).map((share) => ({
        ...shareRow(share, who, client.keys.id),
        patient: toHex(patient),
        patientName: person.name,
        isMine: toHex(share.issuer) === own,
        issuerName:
          only && who(share.issuer).role === 'doctor'
            ? who(share.issuer).name || toHex(share.issuer).slice(0, 8)
            : '',
      }));
    }),
  );
  return perPatient.flat().toSorted((a, b) => b.createdMs - a.createdMs);
}

/** What the ledger alone says of the shares of a record that fails to open. */
async function sharesWithoutTerms(
  { client, options }: ChartAccess,
  grants: readonly Grant[],
): Promise<GivenShare[]> {
  const stateOf = await readShareStates(client, grants, options);
  return grants.map((grant) => ({
    ...grant,
    grant: grant.id,
    parts: [grant],
    state: stateOf(grant),
    includesNew: false,
    mayTreat: false,
    isWholeHistory: false,
    incompleteLists: [],
    terms: undefined,
  }));
}

/** The doctor's own and team patients who have ever had a share. */
async function patientsWithShares(
  context: WorkerContext,
): Promise<{ patient: Uint8Array; hasKeys: boolean }[]> {
  const index = await careIndex(context);
  const all = index.patients.flatMap((one) => {
    const isCarer = index.fullPeriods(one).length > 0;
    const hasKeys = isCarer || one.facts.own?.hasKeys === true;
    return isCarer || one.facts.own?.status === 'active' ? [{ patient: fromHex(one.id), hasKeys }] : [];
  });
  const { get } = await context.signedIn().client.read(
    all.map(({ patient }) => listCountKey('grants-of', patient)),
    { signal: context.signal },
  );
  return all.filter(({ patient }) => readCount(get, 'grants-of', patient) > 0);
}
