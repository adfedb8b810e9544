/** What people do in the chart itself, through the pages' forms or the SDK. */
import { toHex } from '#crypto';
import type { Chart, ChartEntry } from '#client/sdk';
import { isPatientAct } from './entrances.ts';
import { hasValue, resourceRows, shows, type Row } from './rows.ts';
import type { Sending } from './routes.ts';
import type { Delivery } from './servers.ts';
import { isListed } from './topics.ts';
import { isoTime } from './wording.ts';
import { coded, HL7, instant, type Json } from './writers/fhir.ts';

const BLANK = { detail: '', severity: '', since: '', note: '', isOver: false, isNone: false } as const;
const today = (): string => isoTime(Date.now(), 'day');

function typedReading({ wording, scene }: Sending<unknown>) {
  const [value = 0, second] = wording.value.split('/').map(Number);
  const readings = [{ code: wording.code, value, ...(second !== undefined && { second }) }];
  return { ...scene.session(wording.author).ref, readings, effective: instant(wording.timeMs, wording) };
}

export async function enterByForm(sending: Sending<unknown>): Promise<unknown> {
  const { scene, wording } = sending;
  const { call, ref } = scene.session(wording.author);
  const { topic, name, value, scale, unit, range, flag, timeMs, clock } = wording;
  if (wording.subject === 'mother')
    return await call('entry.addChartEntry', {
      ...ref,
      entry: { kind: 'family', name, relationship: 'Mother' },
    });
  if (topic.kind === 'vital') return await call('patient.addObservations', typedReading(sending));
  if (topic.kind === 'note') return await call('doctor.addNote', { ...ref, title: name, text: value });
  if (topic.kind === 'message')
    return await call('contact.sendChatMessage', { person: ref.patient, text: value, answers: '' });
  if (topic.kind !== 'result') {
    const kind = topic.kind === 'medicine' ? 'drug' : (topic.kind as 'allergy' | 'condition');
    const entry = {
      ...BLANK,
      severity: wording.severity ?? '',
      isOver: wording.event === 'stop',
      kind,
      name,
      detail: kind === 'condition' ? '' : value,
      since: isoTime(timeMs, 'day'),
    };
    return await call('entry.saveEntry', { ...ref, record: '', entry });
  }
  const bound = (text: string | undefined) => (text === undefined ? undefined : Number(text));
  const entry = {
    kind: 'result',
    test: name,
    value: scale ? Number(value) : value,
    comparator: wording.comparator,
    unit: unit?.text ?? '',
    low: bound(range?.low),
    high: bound(range?.high),
    flag: (flag ?? '') as '' | 'A' | 'AA',
    effective: clock === 'day' ? isoTime(timeMs, clock) : instant(timeMs, wording),
  } as const;
  return await call('entry.addChartEntry', { ...ref, entry });
}

/** The entries that the doctor, or the patient for her own acts, would pick to change a fact. A pressure may be two. */
async function findEntries({
  scene,
  event,
  stored,
}: Sending<unknown>): Promise<[ChartEntry, ...ChartEntry[]]> {
  const { entries } = await scene.session(isPatientAct(event) ? 'patient' : 'doctor').chart.search({});
  // HL7 stores a report and its text as two entries.
  const { topic } = stored!;
  const all = entries.map(({ resource }) => resource);
  const rowsOf = ({ resource }: ChartEntry): Row[] =>
    resourceRows([resource], all).filter(({ state }) => state === 'current');
  const times = new Set(entries.flatMap(rowsOf).flatMap((row) => (shows(row, stored!) ? [row.date] : [])));
  // A report of another time, or with another of the topic's values, is a twin.
  const isTitle = (row: Row): boolean =>
    topic.pattern.test(row.text) && !hasValue(row, topic) && (times.size === 0 || times.has(row.date));
  const isIt = (row: Row): boolean =>
    shows(row, stored!) || (event !== 'correct' && topic.kind === 'report' && isTitle(row));
  const found = entries.filter((entry) => rowsOf(entry).some(isIt));
  if (found.length === 0) throw new Error('the chart has no entry to change');
  return found as [ChartEntry];
}

/** The records of the reports and panels that hold these results, which the doctor reviews with them. */
async function reportsOf({ scene }: Sending<unknown>, results: readonly ChartEntry[]): Promise<string[]> {
  const { entries } = await scene.session('doctor').chart.search({});
  const ids = results.map(({ resource }) => String(resource?.['id']));
  return entries
    .filter(({ resource }) =>
      ids.some((id) => JSON.stringify(resource?.['result'] ?? resource?.['hasMember'] ?? []).includes(id)),
    )
    .map(({ id }) => toHex(id));
}

export async function changeByForm(sending: Sending<unknown>): Promise<unknown> {
  const { scene, event, wording } = sending;
  const { call, ref } = scene.session('doctor');
  const entries = await findEntries(sending);
  const records = entries.map(({ id }) => toHex(id));
  const { kind } = wording.topic;
  const target = { ...ref, record: records[0]! };
  if (event === 'review')
    return await call('alerts.acknowledge', {
      patient: ref.patient,
      records: [...records, ...(await reportsOf(sending, entries))],
    });
  if (event === 'withdraw') {
    for (const record of records) await call('entry.markEnteredInError', { ...ref, record });
    return undefined;
  }
  if (kind === 'vital') return await call('entry.correctReading', { ...typedReading(sending), ...target });
  const action = event === 'correct' ? 'dose' : kind === 'medicine' ? 'stop' : 'resolve';
  return await call('entry.changeEntry', {
    ...target,
    action,
    name: '',
    date: today(),
    reason: '',
    dose: action === 'dose' ? wording.value : '',
  });
}

/** @param corrected the new version, if there is one */
export async function changeBySdk(sending: Sending<unknown>, corrected: Json): Promise<unknown> {
  const { scene, event, wording } = sending;
  const { chart } = scene.session('doctor');
  const entries = await findEntries(sending);
  const [entry] = entries;
  const isMedicine = wording.topic.kind === 'medicine';
  if (event === 'stop') return await (isMedicine ? chart.stopMedication(entry) : chart.resolve(entry));
  if (event === 'correct' && isMedicine) return await chart.changeDose(entry, { dose: wording.value });
  if (event === 'correct') return await chart.update(entry, { ...corrected, id: entry.resource?.['id'] });
  for (const one of entries) {
    const { clinicalStatus: _status, ...resource } = one.resource as Json;
    const system = {
      Condition: 'condition-ver-status',
      AllergyIntolerance: 'allergyintolerance-verification',
    }[resource.resourceType as string];
    await chart.update(one, {
      ...resource,
      ...(system
        ? { verificationStatus: coded(HL7 + system, 'entered-in-error') }
        : { status: 'entered-in-error' }),
    });
  }
  return undefined;
}

/** The chart object through which the patient imported each fact, by its serial. It can undo that import. */
export const importers = (): Map<number, Chart> => new Map();

export async function actAsPatient(sending: Sending<unknown>): Promise<Delivery> {
  const { scene, event, wording } = sending;
  if (event === 'undo') {
    await scene.once(importers).get(wording.serial)!.undoImport();
    return 'stored';
  }
  const { chart } = scene.session('patient');
  const entries = await findEntries(sending);
  if (event === 'withhold') {
    for (const entry of entries) await chart.withhold(entry, { withLine: isListed(wording.topic) });
    return 'stored';
  }
  const isLeft = async (entry: ChartEntry): Promise<boolean> =>
    (await chart.search({})).entries.some(({ id }) => toHex(id) === toHex(entry.id));
  for (const entry of entries) {
    // One entry may take the next with it.
    if (!(await isLeft(entry))) continue;
    await chart.erase(entry, { includeShared: true });
    // A clinician's emergency summary may wait although the entry has gone.
    if (await isLeft(entry)) return 'requested';
  }
  return 'stored';
}
