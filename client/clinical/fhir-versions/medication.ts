/** Converts medicines and vaccines from DSTU2, STU3 and R5. */
import { at, isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import {
  asNote,
  conceptOrReference,
  conceptsOf,
  convert,
  each,
  flag,
  listIn,
  negation,
  reasons,
  recode,
  referenceOf,
  statusReasons,
  unread,
  withStatus,
  type Conversion,
  type Conversions,
} from './conversion.ts';

export const TIMING = each({
  repeat: each({
    periodUnits: 'periodUnit',
    durationUnits: 'durationUnit',
    boundsQuantity: 'boundsDuration',
  }),
});

const doseAndRate =
  (name: string): Conversion =>
  (value, dosage) => {
    const [first = {}, ...others] = objectsOf(dosage['doseAndRate']);
    return {
      doseAndRate:
        name in first ? [first, ...others, { [name]: value }] : [{ ...first, [name]: value }, ...others],
    };
  };

const SITE: Conversions = {
  siteCodeableConcept: 'site',
  siteReference: (site) => ({ site: conceptsOf(site)[0] }),
};

const DOSAGE = each({
  ...SITE,
  timing: TIMING,
  asNeeded: flag,
  asNeededBoolean: flag,
  additionalInstructions: listIn('additionalInstruction'),
  doseQuantity: doseAndRate('doseQuantity'),
  doseRange: doseAndRate('doseRange'),
  quantityQuantity: doseAndRate('doseQuantity'),
  quantityRange: doseAndRate('doseRange'),
  rateQuantity: doseAndRate('rateQuantity'),
  rateRange: doseAndRate('rateRange'),
  rateRatio: doseAndRate('rateRatio'),
});

/**
 * R4 keeps a prescription's period of use only in its dosage instructions. An instruction that has its own
 * bounds keeps them, unless the prescription ends first.
 */
function periodOfUse(period: unknown, request: JsonObject): JsonObject {
  const dosages = objectsOf(request['dosageInstruction']);
  const bounded = (dosage: JsonObject): JsonObject => {
    const [timing = {}] = objectsOf(dosage['timing']);
    const [repeat = {}] = objectsOf(timing['repeat']);
    const [end] = [period, repeat['boundsPeriod']].flatMap((one) => textOf(at(one, 'end')) ?? []).toSorted();
    const boundsPeriod = {
      ...objectsOf(period)[0],
      ...objectsOf(repeat['boundsPeriod'])[0],
      ...(end && { end }),
    };
    return { ...dosage, timing: { ...timing, repeat: { ...repeat, boundsPeriod } } };
  };
  return { dosageInstruction: (dosages.length === 0 ? [{}] : dosages).map(bounded) };
}

const DRUG: Conversions = {
  patient: 'subject',
  medication: conceptOrReference,
  reason: reasons,
  note: (note) => (typeof note === 'string' ? asNote(note) : undefined),
  renderedDosageInstruction: (valueMarkdown, { resourceType }) => ({
    extension: [
      {
        url: `http://hl7.org/fhir/5.0/StructureDefinition/extension-${String(resourceType)}.renderedDosageInstruction`,
        valueMarkdown,
      },
    ],
  }),
};

/**
 * Converts STU3's `taken`. GP Connect sends `unk` with every active prescription, so that value does not
 * change the status.
 */
const taken: Conversion = (code, statement, member) => {
  if (code === 'y' || code === 'na') return {};
  if (code === 'unk') return asNote('Not known whether it is taken');
  return code === 'n' ? withStatus(statement, 'not-taken') : unread(code, statement, member);
};

/** R5's medication-statement-adherence codes as R4 statuses, without their suffixes such as `-as-directed`. */
const ADHERENCE: Readonly<Record<string, string>> = {
  taking: 'active',
  'not-taking': 'not-taken',
  'on-hold': 'on-hold',
  stopped: 'stopped',
  unknown: 'unknown',
};

const adherence: Conversion = (value, statement, member) => {
  const codes = objectsOf(at(value, 'code', 'coding')).map(({ code }) => textOf(code) ?? '');
  const [status] = codes.flatMap(
    (code) => lookupOwn(ADHERENCE, code.replace(/(-not)?-as-directed$/, '')) ?? [],
  );
  if (status === undefined) return unread(value, statement, member);
  return {
    ...(statement['status'] === 'draft' && status === 'active' ? {} : withStatus(statement, status)),
    ...(codes.some((code) => code.endsWith('-not-as-directed')) && asNote('Not as directed')),
    statusReason: objectsOf(at(value, 'reason')),
  };
};

const INGREDIENT: Conversions = {
  item: conceptOrReference,
  amount: 'strength',
  strengthRatio: 'strength',
  strengthQuantity: (numerator) => ({ strength: { numerator } }),
  strengthCodeableConcept: unread,
};

/** A dose that does not count towards the series is marked as subpotent in R4. */
const vaccinationProtocol: Conversion = (value) => {
  const protocols = objectsOf(value);
  const uncounted = protocols.filter(({ doseStatus }) => at(doseStatus, 'coding', 'code') === 'nocount');
  return {
    protocolApplied: protocols.map(({ series, targetDisease, doseSequence, seriesDoses }) => ({
      series,
      targetDisease,
      doseNumberPositiveInt: doseSequence,
      seriesDosesPositiveInt: seriesDoses,
    })),
    isSubpotent: uncounted.length > 0 || undefined,
    subpotentReason: uncounted.flatMap(({ doseStatusReason }) => objectsOf(doseStatusReason)),
  };
};

export const MEDICATION_CONVERSIONS: Readonly<Record<string, Conversions>> = {
  MedicationRequest: {
    ...DRUG,
    dosageInstruction: DOSAGE,
    dateWritten: 'authoredOn',
    dateEnded: (end, request) => periodOfUse({ end }, request),
    effectiveDosePeriod: periodOfUse,
    priorPrescription: each({
      reference: (url) =>
        textOf(url)?.includes('MedicationOrder/') === true
          ? { reference: String(url).replace('MedicationOrder/', 'MedicationRequest/') }
          : undefined,
    }),
    prescriber: 'requester',
    requester: (requester) =>
      isObject(at(requester, 'agent')) ? { requester: at(requester, 'agent') } : undefined,
    reasonCodeableConcept: listIn('reasonCode'),
    reasonEnded: 'statusReason',
    reported: 'reportedBoolean',
    reportedBoolean: flag,
    substitution: each({ allowed: 'allowedBoolean', allowedBoolean: flag }),
  },
  MedicationStatement: {
    ...DRUG,
    dosage: DOSAGE,
    status: recode({ recorded: 'unknown' }),
    adherence,
    taken,
    wasNotTaken: negation('not-taken'),
    reasonNotTaken: statusReasons,
    reasonForUseCodeableConcept: listIn('reasonCode'),
    effectiveTiming: (timing, { dosage }) => {
      // The start stays in the instruction, because it would change the month under which the entry is filed.
      const end = at(timing, 'repeat', 'boundsPeriod', 'end');
      return {
        dosage: [...objectsOf(dosage), { timing }],
        ...(end !== undefined && { effectivePeriod: { end } }),
      };
    },
  },
  MedicationAdministration: {
    ...DRUG,
    dosage: each({ ...SITE, quantity: 'dose' }),
    effectiveTimeDateTime: 'effectiveDateTime',
    effectiveTimePeriod: 'effectivePeriod',
    occurenceDateTime: 'effectiveDateTime',
    occurencePeriod: 'effectivePeriod',
    occurenceTiming: unread,
    isSubPotent: unread,
    prescription: 'request',
    reasonGiven: 'reasonCode',
    reasonNotGiven: statusReasons,
  },
  MedicationDispense: {
    ...DRUG,
    dosageInstruction: DOSAGE,
    notDoneReasonCodeableConcept: 'statusReasonCodeableConcept',
    notDoneReasonReference: 'statusReasonReference',
    notPerformedReason: (reason) => ({ statusReasonCodeableConcept: conceptsOf(reason)[0] }),
  },
  Medication: {
    product: (product) => ({ form: at(product, 'form'), ingredient: at(product, 'ingredient') }),
    ingredient: each(INGREDIENT),
    doseForm: 'form',
    totalVolume: (numerator) => ({ amount: { numerator } }),
  },
  Immunization: {
    date: 'occurrenceDateTime',
    reason: reasons,
    explanation: (explanation) =>
      convert(objectsOf(explanation)[0] ?? {}, { reason: 'reasonCode', reasonNotGiven: statusReasons }),
    reaction: each({ manifestation: (value) => ({ detail: referenceOf(value) }) }),
    vaccinationProtocol,
    protocolApplied: each({ doseNumber: 'doseNumberString', seriesDoses: 'seriesDosesString' }),
  },
};
