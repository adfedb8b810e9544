/** Every way of writing to a chart, with a different word in each part of what is written. */
import { toHex } from '#crypto';
import {
  appointmentResource,
  chartEntryResource,
  keyInformationResource,
  messageResource,
} from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import type { Place } from './words.ts';

export interface Writing {
  readonly client: PhrClient;
  readonly device: PhrClient;
  readonly patient: Uint8Array;
  /** The day of the events, and the day on which they are entered. */
  readonly day: string;
  readonly today: string;
  readonly release: string | undefined;
  readonly plant: (name: string, ...places: Place[]) => string;
  readonly importFile: (name: string, text: string) => Promise<unknown>;
}

const HL7 = 'http://terminology.hl7.org/CodeSystem/';
const coded = (system, code) => ({ coding: [{ system, code }] });
const loinc = (code) => coded('http://loinc.org', code);
const kind = (code) => ({ category: [coded(`${HL7}observation-category`, code)] });
const RESTRICTED = { security: coded(`${HL7}v3-Confidentiality`, 'R').coding };

function toolsOf({ day, today, release, plant }: Writing) {
  // Release 0.3.0 filed a current entry under its own date, so only that month is sure to have it.
  const [filed, other] = release === '0.3.0' ? [day, today] : [today, day];
  return {
    time: `${day}T00:00:00Z`,
    stamp: `${day.replaceAll('-', '')}000000+0000`,
    dated: (name, category) => plant(name, { category, day }),
    current: (name, category) =>
      plant(name, { category, day: filed, isCurrent: true }, { category, day: other, isOptional: true }),
    quoted: (name, category) => plant(name, { category: 'document', day }, { category, isQuoted: true }),
  };
}

async function forms(writing: Writing) {
  const { client, patient, day, today, plant } = writing;
  const { time, dated, current } = toolsOf(writing);
  const [author, subject] = [toHex(client.keys.id), `Patient/${toHex(patient)}`];
  const by = (id) => ({ id: id + day, subject, author, isProfessional: true, now: `${today}T00:00:00Z` });
  const listed = (name, category) =>
    keyInformationResource(
      {
        kind: name,
        name: current(name, category),
        detail: name === 'condition' ? '' : current(`${name} detail`, category),
        note: current(`${name} note`, category),
        severity: '',
        since: day,
        isOver: false,
        isNone: false,
      },
      by(name),
    );
  const [test, value] = [dated('test', 'laboratory'), dated('value', 'laboratory')];
  const vaccine = plant('vaccine', { category: 'immunization', day, isCurrent: true });
  const contact = plant('next of kin', { category: 'demographics' });
  const [what, place, note] = ['visit', 'place', 'instructions'].map((name) => dated(name, 'encounter'));
  for (const resource of [
    listed('allergy', 'allergy'),
    listed('drug', 'medication'),
    listed('condition', 'condition'),
    chartEntryResource({ kind: 'result', test, value, unit: '', flag: '', effective: time }, by('result')),
    chartEntryResource({ kind: 'vaccination', vaccine, date: day, lot: '' }, by('vaccination')),
    chartEntryResource({ kind: 'contact', name: contact, relationship: 'Son', phone: '1234' }, by('contact')),
    appointmentResource({ what, place, note, who: '', start: time, minutes: 20 }, by('visit')),
    messageResource({
      ...by('message'),
      from: { id: author, type: 'Practitioner', name: '' },
      to: { id: toHex(patient), type: 'Patient', name: '' },
      sent: time,
      text: plant('message'),
    }),
  ])
    await client.createResource(resource, { patient });
}

/** FHIR resources that refer to each other by ids that begin with `prefix`. */
function resourcesOf(writing: Writing, prefix: string) {
  const { day, plant } = writing;
  const { time, dated, current } = toolsOf(writing);
  const id = (name) => `${prefix}-${name}-${day}`;
  const observation = (text, more) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { text },
    effectiveDateTime: time,
    note: [{ text }],
    ...more,
  });
  const binary = (name, text) => ({
    resourceType: 'Binary',
    id: id(name),
    contentType: 'text/plain',
    data: btoa(text),
  });
  const attached = (name) => ({ contentType: 'text/plain', url: `Binary/${id(name)}` });
  const letter = (name, description, text, more = {}) => [
    binary(name, text),
    {
      resourceType: 'DocumentReference',
      status: 'current',
      date: time,
      description,
      content: [{ attachment: attached(name) }],
      ...more,
    },
  ];
  const prescription = (name, status, text, more = {}) => [
    { resourceType: 'Medication', id: id(name), code: { text } },
    {
      resourceType: 'MedicationRequest',
      status,
      intent: 'order',
      authoredOn: time,
      medicationReference: { reference: `Medication/${id(name)}` },
      ...more,
    },
  ];
  return [
    observation(dated('potassium', 'laboratory'), {
      code: loinc('2823-3'),
      valueQuantity: { value: 4.4, unit: 'mmol/L' },
    }),
    observation(dated('pressure', 'vital-signs'), {
      code: coded('http://snomed.info/sct', '271649006'),
      valueQuantity: { value: 130, unit: 'mmHg' },
    }),
    observation(dated('smoking', 'social-history'), kind('social-history')),
    observation(dated('examination', 'document'), kind('exam')),
    observation(plant('viral load'), { ...kind('laboratory'), meta: RESTRICTED }),
    ...letter('letter', dated('letter title', 'document'), dated('letter file', 'document')),
    ...letter('secret', plant('restricted title'), plant('restricted file'), { meta: RESTRICTED }),
    binary('scan', dated('scan file', 'imaging')),
    {
      resourceType: 'DiagnosticReport',
      status: 'final',
      category: [coded(`${HL7}v2-0074`, 'RAD')],
      code: { text: dated('scan', 'imaging') },
      effectiveDateTime: time,
      presentedForm: [attached('scan')],
    },
    ...prescription(
      'ended',
      'completed',
      plant('ended drug', { category: 'medication', day, isEnded: true }),
    ),
    ...prescription('current', 'active', current('current drug', 'medication')),
    ...prescription('hidden', 'active', plant('restricted drug'), { meta: RESTRICTED }),
    {
      resourceType: 'Consent',
      status: 'active',
      dateTime: time,
      scope: coded(`${HL7}consentscope`, 'adr'),
      category: [{ text: `Do not resuscitate ${current('directive', 'condition')}` }],
    },
    {
      resourceType: 'Flag',
      status: 'active',
      period: { start: time },
      code: { text: current('alert', 'condition') },
    },
    {
      resourceType: 'Condition',
      clinicalStatus: coded(`${HL7}condition-clinical`, 'resolved'),
      onsetDateTime: time,
      code: { text: dated('resolved', 'condition') },
    },
    {
      resourceType: 'Procedure',
      status: 'completed',
      performedDateTime: time,
      code: { text: dated('operation', 'procedure') },
    },
    {
      resourceType: 'NutritionOrder',
      status: 'completed',
      intent: 'order',
      dateTime: time,
      note: [{ text: dated('diet', 'care-plan') }],
    },
    { resourceType: 'Coverage', status: 'active', subscriberId: plant('insurance') },
  ].map((resource, i) => ({ id: id(i), ...resource }));
}

async function sdk(writing: Writing) {
  const { client, patient } = writing;
  for (const resource of resourcesOf(writing, 'sdk')) await client.createResource(resource, { patient });
}

async function fhir(writing: Writing) {
  const entry = resourcesOf(writing, 'file').map((resource) => ({
    fullUrl: `https://example.org/fhir/${resource.resourceType}/${resource.id}`,
    resource,
  }));
  await writing.importFile(
    'bundle.json',
    JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }),
  );
}

async function hl7(writing: Writing) {
  const { day, plant, importFile } = writing;
  const { stamp, dated } = toolsOf(writing);
  const message = (name, type, ...segments) =>
    importFile(
      `${name}.hl7`,
      [
        `MSH|^~\\&|LAB|NORTH|PHR|X|${stamp}||${type}|${name}${day}|P|2.5.1`,
        `PID|1||77^^^NORTH^MR||Example^pat||19610412|F|||${plant(`${name} address`, { category: 'demographics', isOptional: true })}`,
        ...segments,
        `ZZZ|${plant(`${name} local segment`)}\r`,
      ].join('\r'),
    );
  const order = (n, name) => `OBR|${n}||A${n}${day}|O${n}^${name}^L|||${stamp}${'|'.repeat(18)}F`;
  const note = (name, confidentiality, text) =>
    message(
      name,
      'MDM^T02',
      `TXA|1|PC||${stamp}${'|'.repeat(8)}${name}${day}|||||AU|${confidentiality}`,
      `OBX|1|TX|N^Note^L||${text}||||||F`,
    );
  await message(
    'results',
    'ORU^R01',
    order(1, 'Vital signs'),
    'OBX|1|NM|8867-4^Heart rate^LN||72|/min|||||F',
    `NTE|1||${dated('pulse comment', 'vital-signs')}`,
    order(2, 'Serology'),
    `OBX|1|ST|56888-1^HIV antigen and antibody^LN||${dated('serology', 'laboratory')}||||||F||||||${plant('method')}`,
    `NTE|1||${dated('serology comment', 'laboratory')}`,
    `DG1|1||X^${plant('diagnosis')}^L`,
  );
  await note('note', 'U', dated('note text', 'document'));
  await note('secret', 'V', plant('restricted text'));
}

async function cda(writing: Writing) {
  const { day, today, plant, importFile } = writing;
  const { dated, quoted } = toolsOf(writing);
  const section = ([code, text]) =>
    `<component><section><code code="${code}" codeSystem="2.16.840.1.113883.6.1"/><title>Section</title><text>${text}</text></section></component>`;
  const letter = (title, confidentiality, ...sections) =>
    importFile(
      'letter.xml',
      `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>${title}</title><effectiveTime value="${day.replaceAll('-', '')}"/>
      <confidentialityCode code="${confidentiality}" codeSystem="2.16.840.1.113883.5.25"/>
      <component><structuredBody>${sections.map(section).join('')}</structuredBody></component></ClinicalDocument>`,
    );
  await letter(
    dated('title', 'document'),
    'N',
    ['8648-8', dated('hospital course', 'document')],
    ['29762-2', dated('social history', 'document')],
    ['48765-2', quoted('allergy', 'allergy')],
    ['42348-3', quoted('directive', 'condition')],
    // Only the newest letter's medicines are current.
    ['10160-0', day === today ? quoted('drug', 'medication') : dated('drug', 'document')],
  );
  await letter(plant('restricted title'), 'R', ['48765-2', plant('restricted allergy')]);
}

async function tables(writing: Writing) {
  const { day, release, plant, importFile } = writing;
  const { dated } = toolsOf(writing);
  // Earlier releases copied unread columns into the readings, which the threat model lists as a limit.
  const unread = (name, category) => (release ? dated(name, category) : plant(name));
  await importFile(
    'diary.csv',
    `time,systolic,diastolic,comment,intakes\n${day} 00:00,142,91,${dated('comment', 'vital-signs')},${unread('intakes', 'vital-signs')}\n`,
  );
  await importFile(
    'results.csv',
    `Date,Test,Result,Unit,Insurer\n${day},${dated('test', 'laboratory')},7,mmol/L,${unread('insurer', 'laboratory')}\n`,
  );
}

async function files(writing: Writing) {
  const { client, patient, day: date } = writing;
  const { dated } = toolsOf(writing);
  for (const [name, isFile] of [
    ['inline', false],
    ['in parts', true],
  ] as const) {
    const file = new Blob([dated(name, 'document')], { type: 'text/plain' });
    await client
      .chart({ patient })
      .addDocument(file, { title: dated(`${name} title`, 'document'), date, isFile });
  }
}

async function devices(writing: Writing) {
  const { device, patient, day, today } = writing;
  const { time, dated } = toolsOf(writing);
  if (day !== today) return;
  const pulse = {
    code: loinc('8867-4'),
    valueQuantity: { value: 72, unit: '/min' },
    effectiveDateTime: time,
  };
  await device.createResource(
    {
      resourceType: 'Observation',
      status: 'final',
      ...pulse,
      device: { display: dated('name', 'vital-signs') },
    },
    { patient },
  );
}

export const WRITERS = { forms, sdk, fhir, hl7, cda, tables, files, devices };
