/** What happens to an entry, and through which front end. */
import { HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measure, type Resource } from '#client/clinical';
import { DAY_MS, type World } from '../../../sim/lifetimes/world.ts';
import { hl7Time, openHospital } from '../support/hospital.ts';
import { cdaFileOf, LISTS, nonceOf, RESOURCE_KINDS, resourceOf, type Entry, type Kind } from './entries.ts';
import type { StoredEntry } from './reference.ts';
import { Tab } from './tab.ts';
import { resourceRecord } from '#client/sdk';
import { DAMAGE, Forger } from '../../../sim/faulty-writer/forge.ts';
import { Random } from '../../../sim/consensus/random.ts';
import { passErasureWait } from '../support/erasure.ts';

/** What an act is given. It is the same when the act is repeated. */
export interface Submission {
  /** The entry as the actor saw it; undefined for a new one. */
  readonly before: StoredEntry | undefined;
  /** The entry with a new word, for an act that writes one. */
  readonly next: Entry;
  readonly date: string;
  readonly key: string;
  /** For a source: the date of the entry, if that is not when it is sent. */
  readonly eventDate?: string;
}

export interface Actor {
  readonly who: string;
  /** A program never starts its client, while the pages do. */
  readonly isProgram?: boolean;
}

export interface Event extends Actor {
  /** The actor and the act, as they appear in the name of a row. */
  readonly by: string;
  readonly does: string;
  readonly kind: Kind;
  /** Who counts as the writer of the new version, so that only the right events continue with it. Default: `by`. */
  readonly editor?: string;
  /** Whether to ask the readers of other kinds of entry too, whom it must not cost a gap. */
  readonly concernsAll?: true;
  /** The event that first adds the entry. */
  readonly follows?: Event;
  readonly prepare?: (world: World) => Promise<unknown>;
  /** @throws unless the actor is told that it is done */
  readonly act: (tab: Tab, submission: Submission) => Promise<unknown>;
  /** The entry afterwards, given its present state. */
  readonly effect: (now: Entry | undefined, submission: Submission) => Entry | undefined;
}

type Sent = readonly [Entry, Submission];

interface Writer extends Actor {
  /** Stores a first or a later version. */
  readonly write: (tab: Tab, entry: Entry, submission: Submission) => Promise<unknown>;
  /** Default: all kinds that are resources. */
  readonly kinds?: readonly Kind[];
  /** Sends versions over one connection or in one export. Default: one `write` after the other. */
  readonly writeBoth?: (tab: Tab, newer: Sent, older: Sent) => Promise<unknown>;
}

/** Uses the pages' forms for the lists, and otherwise the calls behind them. */
async function writeOnPages(tab: Tab, entry: Entry, { before, date, key }: Submission): Promise<unknown> {
  const [{ kind, name, word, isEnded }, { patient }] = [entry, tab.world];
  const form = { record: before ? toHex(before.record) : '', submission: key };
  if (before && (isEnded || kind === 'medicine')) {
    const action = kind !== 'medicine' ? 'resolve' : isEnded ? 'stop' : 'dose';
    const change = { action, name: '', date: date.slice(0, 10), reason: '', dose: word };
    return await tab.call('entry.changeEntry', { ...form, ...change });
  }
  if (LISTS.includes(kind)) {
    const fields =
      kind === 'medicine' ? { kind: 'drug', name, detail: word } : { kind, name: word, detail: '' };
    const blank = { severity: '', since: '', isOver: false, note: '', isNone: false };
    const saved = await tab.call('entry.saveEntry', { ...form, entry: { ...blank, ...fields } });
    return confirm(!('pending' in saved));
  }
  const resource = resourceOf(entry, patient, date);
  if (before) return await tab.chart.update(before.record, resource, { key });
  const share = tab.grant && { grant: tab.grant };
  const saved = await tab.client.outbox.create({ patient, key, share, resources: [resource] });
  return confirm(saved.kind === 'stored');
}

function confirm(isDone: boolean): void {
  if (!isDone) throw new Error('not confirmed');
}

/** A hospital's export of one version of a resource. */
const exportOf = (resource: Resource, lastUpdated: string): Resource => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: [
    {
      fullUrl: `https://hospital.example/fhir/${resource.resourceType}/${resource['id'] as string}`,
      resource: { ...resource, meta: { versionId: String(Date.parse(lastUpdated)), lastUpdated } },
    },
  ],
});

const WRITERS: Readonly<Record<string, Writer>> = {
  'the patient': { who: 'pat', write: writeOnPages },
  'the doctor': { who: 'alice', write: writeOnPages },
  'the colleague': { who: 'carl', write: writeOnPages },
  'an import': {
    who: 'nurse',
    isProgram: true,
    write: ({ chart, world }, entry, { date, eventDate = date }) =>
      chart.import(
        entry.kind === 'CDA letter'
          ? cdaFileOf(entry, date)
          : exportOf(resourceOf(entry, world.patient, eventDate), date),
      ),
  },
  FHIR: {
    who: 'alice',
    isProgram: true,
    async write({ fhir, world }, entry, { date, eventDate = date }) {
      const { status, text } = await fhir.put(resourceOf(entry, world.patient, eventDate));
      if (status >= 300) throw new Error(`${status} ${text}`);
    },
    // The server numbers the versions itself, so a late one is known by the version that its sender had read.
    async writeBoth({ fhir, world }, ...versions) {
      const [newer, older] = versions.map(([entry, { date }]) => resourceOf(entry, world.patient, date));
      const address = `${newer!.resourceType}/${newer!['id'] as string}`;
      const headers = { 'if-match': (await fhir.get(address)).headers['etag']! };
      confirm((await fhir.call('PUT', address, { body: newer, headers })).status === 200);
      confirm((await fhir.call('PUT', address, { body: older, headers })).status === 412);
    },
  },
  HL7: {
    who: 'nurse',
    isProgram: true,
    kinds: ['allergy', 'result'],
    async write({ client, world }, { kind, name, word }, { before, date, eventDate = date }) {
      await using hospital = await openHospital(client, world.patient);
      if (kind === 'allergy') return await hospital.send('ADT^A08', date, `AL1|1|DA|${name}||${word}`);
      const status = before ? 'C' : 'F';
      const order = `OBR|1||${name}|${name}^${name}|||${hl7Time(eventDate)}${'|'.repeat(15)}${hl7Time(date)}|||${status}`;
      await hospital.send('ORU^R01', date, order, `OBX|1|ST|${name}^${name}||${word}|||AA|||${status}`);
    },
  },
  'a pull': {
    who: 'nurse',
    isProgram: true,
    kinds: ['medicine', 'result'],
    write: (tab, ...version) => pull(tab, version),
    writeBoth: pull,
  },
};

async function pull({ client, world }: Tab, ...versions: Sent[]): Promise<void> {
  await using hospital = await openHospital(client, world.patient);
  const { problems } = await hospital.pull(
    versions.map(([entry, { date, eventDate = date }]) => ({
      ...resourceOf(entry, world.patient, eventDate),
      meta: { lastUpdated: date },
    })),
  );
  // This source forgets what it sent in earlier rows.
  confirm(problems.every(({ reason }) => reason === 'not-at-source'));
}

const stopped = ({ before }: Submission): Entry => ({ ...before!, isEnded: true });

function writes(by: string, kind: Kind): Event[] {
  const { write, ...actor } = WRITERS[by]!;
  const add: Event = {
    ...actor,
    by,
    does: `adds ${kind}`,
    kind,
    act: (tab, submission) => write(tab, submission.next, submission),
    effect: (_, { next }) => next,
  };
  const correct: Event = {
    ...add,
    does: `corrects ${kind}`,
    follows: add,
    effect: (now, { next }) => now && { ...next, isWithheld: now.isWithheld },
  };
  const stop: Event = {
    ...correct,
    does: `stops ${kind}`,
    act: (tab, submission) => write(tab, stopped(submission), submission),
    effect: (now, submission) => now && { ...stopped(submission), isWithheld: now.isWithheld },
  };
  // An AL1 segment cannot end an allergy.
  return LISTS.includes(kind) && by !== 'HL7' ? [add, correct, stop] : [add, correct];
}

const earlier = (date: string, ms: number): string => new Date(Date.parse(date) - ms).toISOString();

/** What a source does besides correcting an entry: it resends one, redates one, and sends versions out of order. */
function sourceEvents(by: string): Event[] {
  const { write, writeBoth } = WRITERS[by]!;
  const [result, listed] = (['result', by === 'HL7' ? 'allergy' : 'medicine'] as const).map(
    (kind) => writes(by, kind)[1]!,
  );
  const resend: Event['act'] = (tab, { before, ...rest }) =>
    write(tab, before!, { ...rest, before: undefined, date: before!.date! });
  /** The entry that it changes has only the version that the source sent first. */
  const first = (event: Event): Event => ({
    ...event,
    follows: { ...event.follows!, by: `${by}, at first` },
  });
  // An HL7 correction may move a specimen's time by a few days.
  const misdatedMs = (by === 'HL7' ? 1 : 40) * DAY_MS;
  return [
    { ...first(result!), does: 'resends result', act: resend, effect: (now) => now },
    {
      ...first(listed!),
      does: `resends ${listed!.kind} that the doctor has corrected`,
      editor: 'the doctor',
      async act(tab, submission) {
        await using doctor = new Tab(tab.world, 'alice');
        await writeOnPages(doctor, submission.next, submission);
        await resend(tab, submission);
      },
    },
    {
      ...result!,
      does: 'redates result',
      follows: {
        ...result!.follows!,
        by: `${by}, misdated`,
        act: (tab, one) => write(tab, one.next, { ...one, eventDate: earlier(one.date, misdatedMs) }),
      },
    },
    ...[result!, listed!].map((correct) => ({
      ...correct,
      does: `sends ${correct.kind} out of order`,
      async act(tab: Tab, submission: Submission) {
        const newer: Sent = [submission.next, submission];
        const older: Sent = [submission.before!, { ...submission, date: earlier(submission.date, 2_000) }];
        if (writeBoth) return await writeBoth(tab, newer, older);
        await write(tab, ...newer);
        return await write(tab, ...older);
      },
    })),
  ];
}

const withholds = (by: string, follows: Event): Event => ({
  who: WRITERS[by]!.who,
  by,
  does: `withholds ${follows.kind}`,
  kind: follows.kind,
  concernsAll: true,
  follows,
  act: (tab, { before }) =>
    tab.call('share.setWithheld', { record: toHex(before!.record), isWithheld: true }),
  effect: (now) => now && { ...now, isWithheld: true },
});

const erases = (follows: Event): Event => ({
  who: 'pat',
  by: 'the patient',
  does: `erases ${follows.kind}`,
  kind: follows.kind,
  follows,
  async act({ chart, world }, { before }) {
    if ((await chart.erase(before!.record)).waiting.length === 0) return;
    passErasureWait(world.network);
    // The emergency has ended meanwhile.
    await world.emergency('erik');
    await chart.erase(before!.record);
  },
  effect: () => undefined,
});

/** It changes no entry, but the patient's keys. */
const endsShare: Event = {
  who: 'pat',
  by: 'the patient',
  does: 'ends another share',
  kind: 'allergy',
  async prepare(world) {
    const terms = {
      delegate: await world.id('locum'),
      categories: ['allergy'],
      expiresAtMs: world.now + DAY_MS,
    };
    world.grants.set('locum', (await (await world.fresh('pat')).chart().share(terms)).grant);
  },
  act: (tab, { key }) =>
    tab.call('patient.revokeShare', { grant: toHex(tab.world.grants.get('locum')!), submission: key }),
  effect: (now) => now,
};

/** The earlier rounds have no word, so a reader who shows one of them lacks the current pulse. */
const entersRoundsLate: Event = {
  ...writes('the doctor', 'pulse')[0]!,
  does: 'enters earlier rounds after pulse',
  async act(tab, submission) {
    await writeOnPages(tab, submission.next, submission);
    const { patient } = tab.world;
    const subject = `Patient/${toHex(patient)}`;
    const resources = Array.from({ length: 8 }, (_, i) =>
      measure(
        HEART_RATE,
        { value: 60 },
        { subject, effective: earlier(submission.date, (24 + i) * HOUR_MS) },
      ),
    );
    await tab.client.outbox.create({ patient, key: `${submission.key}-late`, resources });
  },
};

const damages = (by: string, kind: Kind): Event => ({
  who: WRITERS[by]!.who,
  by,
  editor: `${by}, damaged`,
  does: `adds damaged ${kind}`,
  kind,
  concernsAll: true,
  async act({ world, name, client, grant }, { next, date }) {
    const record = { ...resourceRecord(resourceOf(next, world.patient, date)), nonce: nonceOf(next) };
    const tampering = DAMAGE['a flipped bit in the body']!(new Random(1), client.backend);
    await (await Forger.of(world, name)).write(record, tampering);
    if (!grant) await client.emergencies.refresh(world.patient);
  },
  effect: (_, { next }) => ({ ...next, isDamaged: true }),
});

const damagedAllergy = { ...damages('the patient', 'allergy'), by: 'the patient, damaged' };

const setsAside: Event = {
  ...erases(damagedAllergy),
  who: 'alice',
  by: 'the doctor',
  does: 'sets aside damaged allergy',
  act: (tab, { before }) => tab.call('record.setAside', { records: [toHex(before!.record)] }),
};

const importsCda = writes('an import', 'CDA letter')[0]!;

export const EVENTS: readonly Event[] = [
  ...Object.entries(WRITERS).flatMap(([by, { kinds = RESOURCE_KINDS }]) =>
    kinds.flatMap((kind) => writes(by, kind)),
  ),
  ...['an import', 'FHIR', 'HL7', 'a pull'].flatMap(sourceEvents),
  ...RESOURCE_KINDS.map((kind) => erases(writes('the doctor', kind)[0]!)),
  ...RESOURCE_KINDS.map((kind) => withholds('the patient', writes('the doctor', kind)[0]!)),
  withholds('the doctor', writes('an import', 'medicine')[0]!),
  importsCda,
  erases(importsCda),
  withholds('the patient', importsCda),
  endsShare,
  entersRoundsLate,
  damages('the patient', 'allergy'),
  damages('the colleague', 'medicine'),
  damages('the doctor', 'pulse'),
  { ...erases(damagedAllergy), does: 'erases damaged allergy' },
  setsAside,
];

/** What a doctor on the ward does at the same moment: he corrects the same entry, or adds another. */
export function rivalOf({ kind, follows }: Event): Event {
  const [add, correct] = writes('the doctor', kind);
  return { ...(follows ? correct! : add!), who: 'chief', by: 'a rival' };
}
