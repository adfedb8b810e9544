/** Spellings of FHIR, after the specification's examples, US Core, the IPS and vendors' sandboxes. */
import { LOCAL_SYSTEM, variants, type Spellings, type Wording } from '../wording.ts';
import {
  base64,
  coded,
  dateTime,
  decimal,
  HL7,
  idOf,
  interpretation,
  LOINC,
  quantity,
  SNOMED,
  SUBJECT,
  type FhirDraft,
  type Json,
} from '../writers/fhir.ts';

/** Whether the route can send several resources that refer to each other. */
const sendsSeveral = ({ route }: Wording): boolean => !['fhir-create', 'sdk'].includes(route);
const isFile = ({ route }: Wording): boolean => route === 'fhir-file' || route === 'nightly-import';
const isHers = ({ subject }: Wording): boolean => subject !== 'mother';

/** Replaces an element by others, in its place, because the order matters in XML. */
function replace(draft: FhirDraft, name: string, elements: Json): void {
  draft.main = Object.fromEntries(
    Object.entries(draft.main).flatMap((entry) => (entry[0] === name ? Object.entries(elements) : [entry])),
  );
}

const panel = ({ main }: FhirDraft, wording: Wording): Json => ({
  resourceType: 'DiagnosticReport',
  id: idOf(wording, 1),
  status: main.status,
  category: [coded(`${HL7}v2-0074`, 'LAB')],
  code: { text: 'Laboratory panel' },
  subject: SUBJECT,
  effectiveDateTime: dateTime(wording),
  issued: main.issued,
  result: [{ reference: `Observation/${main.id}` }],
});

/** A message and a creation hold all that they refer to, and a pull reports a prescription that comes before its drug. */
function mayComeInPieces({ route, topic, version }: Wording, order: FhirDraft['order']): boolean {
  if (route === 'sdk') return version === 1;
  if (topic.kind === 'medicine' && order === 'main-first' && route.endsWith('pull')) return false;
  return route !== 'fhir-create' && route !== 'fhir-message';
}

/** Gives a fact the second resource with which it often comes. */
function addCompanion(draft: FhirDraft, wording: Wording): void {
  const { main } = draft;
  if (main.resourceType === 'Observation') FHIR['panel:report']!.apply(draft, wording);
  else if (main.conclusion) FHIR['text:impression']!.apply(draft, wording);
  else if (main.medicationCodeableConcept) FHIR['drug:referenced']!.apply(draft, wording);
}

/** The elements whose name or shape differs in an earlier version of FHIR. */
function inEarlierVersion(draft: FhirDraft, version: 'dstu2' | 'stu3'): void {
  const { resourceType: type, clinicalStatus, verificationStatus, ...main } = draft.main;
  const rename = (from: string, to: string, value = main[from]): void =>
    replace(draft, from, { [to]: value });
  const isDstu2 = version === 'dstu2';
  const [clinical, verification] = [clinicalStatus, verificationStatus].map(
    (one) => one?.coding?.[0].code ?? one?.text?.toLowerCase(),
  );
  rename('clinicalStatus', 'clinicalStatus', clinical);
  rename('verificationStatus', 'verificationStatus', verification);
  if (type === 'Observation') {
    rename('interpretation', 'interpretation', main.interpretation?.[0]);
    rename('note', isDstu2 ? 'comments' : 'comment', main.note?.[0].text);
  }
  if (type === 'DiagnosticReport') rename('conclusionCode', 'codedDiagnosis');
  if (type === 'DocumentReference') rename('date', 'indexed');
  if (type === 'DiagnosticReport' || isDstu2) rename('category', 'category', main.category?.[0]);
  if (type === 'MedicationStatement')
    Object.assign(draft.main, isDstu2 ? { wasNotTaken: false } : { taken: 'unk' });
  if (!isDstu2) return rename('recordedDate', 'assertedDate');
  if (type === 'AllergyIntolerance') {
    rename('code', 'substance');
    replace(draft, 'verificationStatus', {});
    replace(draft, 'clinicalStatus', {});
    draft.main.status = clinical === 'active' ? (verification ?? clinical) : (clinical ?? verification);
  }
  if (type === 'Condition' || type === 'MedicationStatement') rename('subject', 'patient');
}

/** Each schedule as a `Timing.repeat`, and what a place must say of it. */
const SCHEDULES: Record<string, [Json, RegExp]> = {
  'every evening': [{ when: ['EVE'] }, /evening|"EVE"/],
  'every morning': [{ when: ['MORN'] }, /morning|"MORN"/],
  'once daily': [{ frequency: 1, period: 1, periodUnit: 'd' }, /once (daily|a day)|"periodUnit":"d"/],
  'twice daily': [{ frequency: 2, period: 1, periodUnit: 'd' }, /twice (daily|a day)|"frequency":2/],
  'once a week': [{ frequency: 1, period: 1, periodUnit: 'wk' }, /once a week|"wk"/],
};

export const FHIR: Spellings<FhirDraft> = {
  // Categories
  'category:none': { kinds: ['result', 'vital', 'report'], apply: ({ main }) => delete main.category },
  ...variants(
    'category',
    {
      text: { text: 'Laboratory' },
      vendor: coded('urn:oid:1.2.840.114350.1.13.0.1.7.10.798268.30', 'Lab'),
      dutch: coded(SNOMED, '49581000146104', 'Laboratory test finding (finding)'),
      section: coded(`${HL7}v2-0074`, 'CH', 'Chemistry'),
      exam: coded(`${HL7}observation-category`, 'exam'),
      procedure: coded(`${HL7}observation-category`, 'procedure'),
    },
    (category) => ({
      kinds: ['result'],
      apply: ({ main }: FhirDraft) => (main.category = [category]),
    }),
  ),
  ...variants(
    'category',
    {
      radiology: coded(LOINC, 'LP29684-5', 'Radiology'),
      cardiology: coded(LOINC, 'LP29708-2', 'Cardiology'),
      snomed: coded(SNOMED, '394595002', 'Pathology'),
      words: { text: 'Diagnostics' },
    },
    (category) => ({
      kinds: ['report'],
      apply: ({ main }: FhirDraft) => (main.category = [category]),
    }),
  ),
  ...variants('category', { problem: 'problem-list-item', diagnosis: 'encounter-diagnosis' }, (code) => ({
    kinds: ['condition'],
    when: isHers,
    apply: ({ main }: FhirDraft) => (main.category = [coded(`${HL7}condition-category`, code)]),
  })),

  // Codes
  'coding:local-first': {
    kinds: ['result', 'vital'],
    when: ({ coding }) => coding === 'standard',
    apply: ({ main }, { name, code }) =>
      main.code.coding.unshift({
        system: 'urn:oid:1.2.840.114350.1.13.0.1.7.2.768282',
        code: code.replace('-', ''),
        display: name,
      }),
  },
  'coding:oid': {
    kinds: ['result', 'vital'],
    when: ({ coding }) => coding === 'standard',
    apply: ({ main }) => (main.code.coding[0].system = 'urn:oid:2.16.840.1.113883.6.1'),
  },
  'coding:no-text': {
    kinds: ['result', 'vital', 'report', 'allergy'],
    when: ({ coding }) => coding !== 'none',
    apply: ({ main }) => delete main.code.text,
  },
  'coding:pulse-oximetry': {
    when: ({ code, coding }) => code === '2708-6' && coding === 'standard',
    apply: ({ main }) => (main.code.coding[0].code = '59408-5'),
  },
  'coding:unknown': {
    kinds: ['result', 'report', 'allergy', 'condition'],
    when: (wording) => wording.coding === 'none' && isHers(wording),
    apply: ({ main }) =>
      (main.code.coding = [{ system: `${HL7}v3-NullFlavor`, code: 'UNK', display: 'unknown' }]),
  },
  'coding:synonyms': {
    kinds: ['allergy', 'condition'],
    when: (wording) => wording.coding === 'standard' && isHers(wording),
    apply: ({ main }, { name }) =>
      main.code.coding.unshift({ system: LOCAL_SYSTEM, code: '8379', display: name.toUpperCase() }),
  },

  // Values and ranges
  'quantity:code-only': {
    when: ({ unit, valueText, value }) => unit?.ucum && valueText === undefined && !value.includes('/'),
    apply: ({ main }) => delete main.valueQuantity.unit,
  },
  'answer:coded': {
    kinds: ['result'],
    when: ({ scale }) => !scale,
    apply: (draft, { value }) => replace(draft, 'valueString', { valueCodeableConcept: { text: value } }),
  },
  'bounds:bare': {
    when: ({ range, rangeText }) => range && rangeText === undefined,
    apply: ({ main }, { range }) =>
      (main.referenceRange = [
        {
          low: range!.low && { value: decimal(range!.low) },
          high: range!.high && { value: decimal(range!.high) },
        },
      ]),
  },
  'bounds:typed': {
    when: ({ range }) => range,
    apply: ({ main }) =>
      (main.referenceRange[0].type = coded(`${HL7}referencerange-meaning`, 'normal', 'Normal Range')),
  },
  'bounds:with-text': {
    when: ({ range, rangeText }) => range?.low && range.high && rangeText === undefined,
    apply: ({ main }, { range, unit }) =>
      (main.referenceRange[0].text = `${range!.low} - ${range!.high} ${unit?.text ?? ''}`.trim()),
  },
  ...variants(
    'bounds',
    {
      'men-first': { appliesTo: [coded(SNOMED, '248153007', 'Male')] },
      'children-first': {
        age: { high: { value: 12, unit: 'years', system: 'http://unitsofmeasure.org', code: 'a' } },
      },
    },
    (scope) => ({
      when: ({ range, rangeText }) => range?.low && rangeText === undefined,
      doubt: 'range',
      apply: ({ main }: FhirDraft, wording) =>
        main.referenceRange.unshift({
          low: quantity('0', wording),
          high: main.referenceRange[0].low,
          ...scope,
        }),
    }),
  ),
  'interpretation:v2': {
    kinds: ['result', 'vital'],
    when: ({ flag }) => /^[A-Z]+$/.test(flag ?? ''),
    apply: ({ main }) => (main.interpretation[0].coding[0].system = `${HL7}v2-0078`),
  },
  'interpretation:local-first': {
    kinds: ['result', 'vital'],
    when: ({ flag }) => /^[A-Z]+$/.test(flag ?? ''),
    apply: ({ main }) =>
      main.interpretation[0].coding.unshift({
        system: `${LOCAL_SYSTEM}/52`,
        code: '207',
        userSelected: true,
      }),
  },
  'specimen:named': {
    when: ({ topic }) => topic.specimen,
    apply: ({ main }, { topic }) => {
      main.code.text = topic.names[0].split(',')[0];
      if (main.code.coding) main.code.coding[0].display = main.code.text;
      main.contained = [
        {
          resourceType: 'Specimen',
          id: 's',
          type: coded(SNOMED, topic.specimen!.snomed, topic.specimen!.name),
        },
      ];
      main.specimen = { reference: '#s' };
    },
  },

  // Statuses
  'status:amended': {
    kinds: ['result', 'vital', 'report'],
    apply: ({ main }) => (main.status = main.status.replace('corrected', 'amended')),
  },
  'status:always-final': {
    kinds: ['result', 'vital', 'report'],
    apply: ({ main }) => (main.status = main.status.replace('corrected', 'final')),
  },
  'withdrawal:cancelled': {
    kinds: ['result', 'report'],
    apply: ({ main }) => (main.status = main.status.replace('entered-in-error', 'cancelled')),
  },
  'withdrawal:refuted': {
    kinds: ['allergy', 'condition'],
    apply: ({ main }, { event }) =>
      event === 'withdraw' && (main.verificationStatus.coding[0].code = 'refuted'),
  },
  'end:inactive': {
    kinds: ['allergy', 'condition'],
    apply: ({ main }, { event }) => event === 'stop' && (main.clinicalStatus.coding[0].code = 'inactive'),
  },
  ...variants('end', { completed: 'completed', cancelled: 'cancelled' }, (status) => ({
    kinds: ['medicine'],
    apply: ({ main }: FhirDraft) => (main.status = main.status.replace('stopped', status)),
  })),
  'withdrawal:still-active': {
    kinds: ['allergy', 'condition'],
    apply: ({ main }, { event }) => {
      if (event !== 'withdraw') return;
      main.verificationStatus.coding[0].code = 'refuted';
      main.clinicalStatus = coded(`${HL7}${main.resourceType.toLowerCase()}-clinical`, 'active');
    },
  },

  // Reports and notes
  'text:attached': {
    kinds: ['report'],
    apply: (draft, { value }) =>
      replace(draft, 'conclusion', { presentedForm: [{ contentType: 'text/plain', data: base64(value) }] }),
  },
  'text:coded': {
    kinds: ['report'],
    apply: (draft, { value }) => replace(draft, 'conclusion', { conclusionCode: [{ text: value }] }),
  },
  'text:impression': {
    kinds: ['report'],
    when: sendsSeveral,
    apply: (draft, wording) => {
      const { status, code, effectiveDateTime, effectivePeriod, issued } = draft.main;
      const id = idOf(wording, 3);
      const category = [coded(`${HL7}observation-category`, 'imaging')];
      draft.others.push({
        resourceType: 'Observation',
        id,
        status,
        category,
        code,
        subject: SUBJECT,
        effectiveDateTime,
        effectivePeriod,
        issued,
        valueString: wording.value,
        interpretation: interpretation(wording),
      });
      replace(draft, 'conclusion', { result: [{ reference: `Observation/${id}`, display: 'Impression' }] });
    },
  },
  'text:charset': {
    kinds: ['note'],
    apply: ({ main }) => (main.content[0].attachment.contentType = 'text/plain; charset=utf-8'),
  },
  'text:html': {
    kinds: ['note'],
    apply: ({ main }, { value }) =>
      (main.content[0].attachment = {
        contentType: 'text/html',
        data: base64(`<html><body><p>${value}</p></body></html>`),
      }),
  },

  // Allergies and medicines
  'criticality:high': {
    kinds: ['allergy'],
    apply: ({ main }, { qualifiers }) => {
      Object.assign(main, { type: 'allergy', criticality: 'high' });
      qualifiers.push(/high risk|"criticality":"high"/i);
    },
  },
  'verification:unconfirmed': {
    kinds: ['allergy'],
    apply: ({ main }) =>
      (main.verificationStatus ??= coded(`${HL7}allergyintolerance-verification`, 'unconfirmed')),
  },
  'verification:provisional': {
    kinds: ['condition'],
    when: isHers,
    apply: ({ main }, { qualifiers }) => {
      main.verificationStatus ??= coded(`${HL7}condition-ver-status`, 'provisional');
      qualifiers.push(/suspected|provisional/i);
    },
  },
  'dosage:as-needed': {
    kinds: ['medicine'],
    apply: ({ main }, { qualifiers }) => {
      main.dosageInstruction[0].asNeededBoolean = true;
      qualifiers.push(/as needed|"asNeededBoolean":true/i);
    },
  },
  'dosage:structured': {
    kinds: ['medicine'],
    when: ({ route, event }) => route !== 'sdk' || event === 'new',
    apply: ({ main }, wording) => {
      const [amount = '', unit, ...words] = wording.value.split(' ');
      const [repeat, said] = SCHEDULES[words.join(' ')]!;
      main.dosageInstruction = [
        { timing: { repeat }, doseAndRate: [{ doseQuantity: { value: decimal(amount), unit } }] },
      ];
      wording.value = `${amount} ${unit}`;
      wording.qualifiers.push(said);
    },
  },
  'withdrawal:forbidden': {
    kinds: ['medicine'],
    when: ({ route }) => route !== 'sdk',
    apply: ({ main }, { event }) =>
      event === 'withdraw' && Object.assign(main, { status: 'active', doNotPerform: true }),
  },
  'allergen:in-reaction': {
    kinds: ['allergy'],
    apply: ({ main }) => {
      main.reaction[0] = { substance: main.code, ...main.reaction[0] };
      delete main.code;
    },
  },
  'allergen:code-unknown': {
    kinds: ['allergy'],
    apply: ({ main }) => {
      main.reaction[0] = { substance: main.code, ...main.reaction[0] };
      main.code = coded(`${HL7}data-absent-reason`, 'unknown');
    },
  },
  'type:plan': { kinds: ['medicine'], apply: ({ main }) => (main.intent = 'plan') },
  'type:reflex': { kinds: ['medicine'], apply: ({ main }) => (main.intent = 'reflex-order') },
  'type:reported': {
    kinds: ['medicine'],
    apply: (draft) => replace(draft, 'intent', { intent: 'proposal', reportedBoolean: true }),
  },
  'defaults:spelled-out': {
    kinds: ['medicine'],
    apply: ({ main }) =>
      (main.dosageInstruction[0] = { sequence: 1, asNeededBoolean: false, ...main.dosageInstruction[0] }),
  },
  'allergen:degraded': {
    kinds: ['allergy'],
    apply: ({ main }, { name }) =>
      (main.code = { ...coded(SNOMED, '196461000000101', 'Transfer-degraded drug allergy'), text: name }),
  },
  'drug:contained': {
    kinds: ['medicine'],
    apply: (draft) => {
      draft.main.contained = [
        { resourceType: 'Medication', id: 'm', code: draft.main.medicationCodeableConcept },
      ];
      replace(draft, 'medicationCodeableConcept', { medicationReference: { reference: '#m' } });
    },
  },
  'drug:referenced': {
    kinds: ['medicine'],
    when: sendsSeveral,
    apply: (draft, wording) => {
      draft.others.push({
        resourceType: 'Medication',
        id: idOf(wording, 2),
        code: draft.main.medicationCodeableConcept,
      });
      replace(draft, 'medicationCodeableConcept', {
        medicationReference: { reference: `Medication/${idOf(wording, 2)}` },
      });
    },
  },
  'type:statement': {
    kinds: ['medicine'],
    apply: (draft, wording) => {
      if (draft.main.doNotPerform) draft.main.status = 'not-taken';
      replace(draft, 'doNotPerform', {});
      draft.main.resourceType = 'MedicationStatement';
      draft.main.status = draft.main.status.replace('cancelled', 'stopped');
      replace(draft, 'intent', {});
      replace(draft, 'authoredOn', { effectivePeriod: { start: dateTime(wording) } });
      replace(draft, 'dosageInstruction', { dosage: draft.main.dosageInstruction });
    },
  },

  // Times
  'effective:period': {
    kinds: ['result', 'vital', 'report'],
    apply: (draft, wording) =>
      replace(draft, 'effectiveDateTime', {
        effectivePeriod: { start: dateTime(wording), end: dateTime(wording) },
      }),
  },
  ...variants('effective', { start: 'start', end: 'end' }, (side) => ({
    kinds: ['result', 'vital', 'report'],
    apply: (draft: FhirDraft, wording) =>
      replace(draft, 'effectiveDateTime', { effectivePeriod: { [side]: dateTime(wording) } }),
  })),
  'effective:instant': {
    kinds: ['result', 'vital'],
    when: ({ clock }) => clock !== 'day',
    apply: (draft, wording) =>
      replace(draft, 'effectiveDateTime', {
        effectiveInstant: dateTime(wording).replace(/(?=Z|[+-]\d\d:\d\d$)/, '.000'),
      }),
  },

  // What comes with it
  'panel:report': {
    kinds: ['result'],
    when: sendsSeveral,
    apply: (draft, wording) => draft.others.push(panel(draft, wording)),
  },
  'panel:members': {
    kinds: ['result', 'vital'],
    when: sendsSeveral,
    apply: (draft, wording) => {
      const { result, ...group } = panel(draft, wording);
      draft.others.push({
        ...group,
        resourceType: 'Observation',
        category: draft.main.category,
        hasMember: result,
      });
    },
  },
  'panel:contained': {
    kinds: ['result'],
    when: ({ topic }) => !topic.specimen,
    apply: (draft, wording) => {
      const result = {
        ...draft.main,
        id: 'r',
        status: draft.main.status.replace(/entered-in-error|cancelled/, 'final'),
      };
      draft.main = {
        ...panel(draft, wording),
        id: draft.main.id,
        contained: [result],
        result: [{ reference: '#r' }],
      };
    },
  },
  'performer:named': {
    kinds: ['result', 'vital', 'report'],
    apply: ({ main }) => (main.performer = [{ display: 'East Hospital' }]),
  },
  ...variants('pieces', { 'main-first': 'main-first', 'main-last': 'main-last' } as const, (order) => ({
    kinds: ['result', 'report', 'medicine'] as const,
    when: (wording: Wording) => mayComeInPieces(wording, order),
    apply: (draft: FhirDraft, wording) => {
      if (draft.others.length === 0) addCompanion(draft, wording);
      if (draft.others.length === 0) return;
      // Only the report says when it was issued, and it is not there when its result is judged.
      for (const one of [draft.main, ...draft.others])
        if (one.resourceType === 'Observation') delete one.issued;
      if (wording.topic.kind === 'result') wording.issuedMs = undefined;
      draft.order = order;
    },
  })),
  'identifier:own': {
    apply: ({ main }, { serial }) =>
      (main.identifier = [{ system: 'https://east.example/entries', value: `E${serial}` }]),
  },
  ...variants(
    'file',
    { searchset: 'searchset', transaction: 'transaction', ndjson: 'ndjson', xml: 'xml', zip: 'zip' } as const,
    (file) => ({
      when: isFile,
      apply: (draft: FhirDraft) => (draft.file = file),
    }),
  ),
  ...variants('version', { dstu2: 'dstu2', stu3: 'stu3' } as const, (version) => ({
    when: isFile,
    apply: (draft: FhirDraft) => inEarlierVersion(draft, version),
  })),
};
