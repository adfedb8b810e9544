/** The worklist must not depend on how a patient came into care, on whether she has an account, or on her alert emails. */
import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { readNotices } from '#consensus/ledger';
import { HEART_RATE, measure } from '#client/clinical';
import { alertCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { diagonal, IS_LONG } from '../../../tier.ts';
import { administratorsAt, DAY_MS, ERNA, openRegion } from '../../sdk/support/region.ts';
import { fakeWorkerContext } from './helpers.ts';

const { 'alerts.getWorklist': worklist, 'alerts.acknowledge': acknowledge } = alertCalls;
/** The smaller tiers alternate between these pairs. */
const CONSENTS = [
  ['before', 'never'],
  ['after', 'withdrawn'],
];

afterEach(() => vi.useRealTimers());

async function openClinic() {
  const region = await openRegion();
  vi.setSystemTime(region.network.timeMs);
  const [locum, practiceNurse] = [
    await region.join('locum', 'doctor', 0),
    await region.join('nurse', 'staff', 0),
  ];
  await region.gp.teams.addMembers(region.practice, [practiceNurse.keys.id], { job: 'clinician' });
  return { ...region, locum, practiceNurse };
}

type Clinic = Awaited<ReturnType<typeof openClinic>>;

/**
 * `decider` gives the patient's consent and writes her readings: either the patient herself or her
 * representative.
 */
async function withAccount({ join }: Clinic, name: string) {
  const decider = await join(name, 'patient', 0);
  return { patient: decider.keys.id, decider, card: (await decider.cards.issue(decider.keys.id)).card };
}

async function withCard({ desk, gp, practice }: Clinic, given: string) {
  return {
    ...(await desk.cards.enrol({ profile: { ...ERNA, given }, team: practice, emergency: false })),
    decider: gp,
  };
}

/** Only the patient or a guardian can accept a doctor in charge. */
async function withCardAndGuardian(clinic: Clinic, given: string) {
  const { network, join, gp } = clinic;
  const [{ patient, card }, decider] = [await withCard(clinic, given), await join(given, 'patient', 0)];
  const [[first, second], guardian] = [administratorsAt(network, 0), decider.keys.id];
  await first.guardians.propose({ patient, guardian, untilMs: network.timeMs + 90 * DAY_MS });
  await administratorsAt(network, 1)[0].cards.consent({ patient, subject: guardian });
  await second.guardians.confirm(patient, guardian);
  await gp.guardians.vouch(patient, guardian);
  return { patient, card, decider };
}

/** Only a patient without an account can be enrolled for a stay. */
async function withCardForStay({ dayNurse, consultant, ward }: Clinic, given: string) {
  const enrolment = { profile: { ...ERNA, given }, team: ward, emergency: false, stay: true };
  return { ...(await dayNurse.cards.enrol(enrolment)), decider: consultant };
}

type Patient = Awaited<ReturnType<typeof withAccount>>;

async function atHome({ gp, practice }: Clinic, { patient, decider }: Patient): Promise<void> {
  if (decider !== gp) await decider.carePeriods.setHomeTeam({ patient, team: practice });
}

/**
 * How each kind of care begins, and which clinicians are then responsible. The last clinician listed
 * acknowledges first.
 */
const CARE: Record<string, [begin: (clinic: Clinic, one: Patient) => Promise<unknown>, ...(keyof Clinic)[]]> =
  {
    'in charge': [
      async ({ network, locum }, { patient, decider }) => {
        await administratorsAt(network, 0)[0].care.assign(patient, locum.keys.id);
        await decider.care.acceptAssignment(locum.keys.id, { patient });
      },
      'locum',
    ],
    'home team': [atHome, 'partner', 'practiceNurse'],
    admission: [
      ({ dayNurse, ward }, { card }) => dayNurse.carePeriods.admit({ card, team: ward }),
      'consultant',
      'nightNurse',
    ],
    referral: [
      async (clinic, one) => {
        await atHome(clinic, one);
        await clinic.gp.carePeriods.open({ patient: one.patient, team: clinic.ward });
      },
      'consultant',
      'nightNurse',
    ],
    cover: [
      async (clinic, one) => {
        await atHome(clinic, one);
        const cover = { doctors: [clinic.locum.keys.id], untilMs: Date.now() + DAY_MS };
        await clinic.gp.guardians.cover({ ...cover, patient: one.patient });
      },
      'gp',
      'locum',
    ],
    share: [
      ({ locum }, { patient, decider }) => {
        const terms = { categories: ['vital-signs'], expiresAtMs: Date.now() + DAY_MS, includeNew: true };
        return decider.sharing.grant({ ...terms, patient, delegate: locum.keys.id });
      },
      'locum',
    ],
    stay: [() => Promise.resolve(), 'consultant', 'nightNurse'],
  };

const CASES = [
  ['in charge', 'an account', withAccount],
  ['in charge', 'only a card', withCardAndGuardian],
  ...['home team', 'admission', 'referral', 'cover', 'share'].flatMap((care, i) =>
    // The smaller tiers alternate between the two kinds of patient.
    [[care, 'an account', withAccount] as const, [care, 'only a card', withCard] as const].filter(
      (_, k) => IS_LONG || k === i % 2,
    ),
  ),
  ['stay', 'only a card', withCardForStay],
] as const;

it.each(CASES)(
  'an urgent value stays on the worklist until it is acknowledged: %s, with %s',
  async (care, _, register) => {
    const clinic = await openClinic();
    const { network } = clinic;
    const [begin, ...responsible] = CARE[care]!;
    /** Stands in for the node's store of saved views, which the in-memory network lacks. */
    const savedViews = new Map();
    const newDevice = (who: string) => {
      const client = network.client(clinic[who].keys);
      client.account.keepView = async (name, view) => void savedViews.set(who + name, view);
      client.account.lastView = async (name) => savedViews.get(who + name);
      return fakeWorkerContext(client, who.endsWith('Nurse') ? 'staff' : 'doctor');
    };
    const writePulse = async ({ patient, decider }: Patient, value: number): Promise<string> => {
      const pulse = measure(
        HEART_RATE,
        { value },
        { subject: 'Patient/1', effective: new Date().toISOString() },
      );
      return toHex((await decider.createResource(pulse, { patient })).recordId);
    };

    // One patient for each consent, with the records that must be listed for her.
    const patients: (Patient & { consent: string; open: string[] })[] = [];
    for (const consent of diagonal(CONSENTS, Object.keys(CARE).indexOf(care)).flat()) {
      const one = await register(clinic, consent);
      await writePulse(one, 70);
      await begin(clinic, one);
      patients.push({ ...one, consent, open: [] });
    }
    const openPages = responsible.map(newDevice);
    const expectListed = async (): Promise<void> => {
      for (const page of [...openPages, ...responsible.map(newDevice)]) {
        const { charts, isWhole } = await worklist(page);
        expect(isWhole).toBe(true);
        for (const { patient, consent, open } of patients) {
          const alerts = charts.find((chart) => chart.patient === toHex(patient))?.alerts ?? [];
          expect(new Set(alerts.flatMap(({ records }) => records)), consent).toEqual(new Set(open));
        }
      }
    };
    const acknowledgeNewest = async (page): Promise<void> => {
      // A colleague who only reads can close an alert only if the patient has no carer.
      const closer = care === 'share' && register === withCard ? newDevice('gp') : page;
      for (const { patient, open } of patients)
        await acknowledge(closer, { patient: toHex(patient), records: [open.pop()!] });
    };

    for (const one of patients) {
      const { patient, decider, consent } = one;
      if (['before', 'withdrawn'].includes(consent)) await decider.alerts.setNotices(patient, true);
      one.open.push(await writePulse(one, 25));
    }
    await expectListed();
    for (const { patient, decider, consent } of patients) {
      if (['after', 'withdrawn'].includes(consent))
        await decider.alerts.setNotices(patient, consent === 'after');
      expect(readNotices((key) => network.state.get(key), patient).open).toHaveLength(
        Number(consent === 'before'),
      );
    }
    await expectListed();
    for (const one of patients) one.open.push(await writePulse(one, 192));
    await expectListed();
    await acknowledgeNewest(openPages.at(-1));
    // The older value must also be found without the saved result of an earlier scan.
    savedViews.clear();
    await expectListed();
    await acknowledgeNewest(openPages[0]);
    await expectListed();
  },
);
