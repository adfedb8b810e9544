/** Converts allergies, findings, procedures, requests, devices and consents from DSTU2, STU3 and R5. */
import { at, isObject, objectsOf, textOf, type JsonObject } from '../resource.ts';
import {
  asNote,
  conceptsOf,
  each,
  eachWith,
  flag,
  labelOf,
  listIn,
  negation,
  reasons,
  recode,
  referenceOf,
  statusReasons,
  unread,
  type Conversion,
  type Conversions,
} from './conversion.ts';
import { TIMING } from './medication.ts';

const coded = (system: string, code: string): JsonObject => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}`, code }],
});

/** A status that was a plain code before R4. */
const codedIn =
  (system: string): Conversion =>
  (code, _holder, member) =>
    typeof code === 'string' ? { [member]: coded(system, code) } : undefined;

/** DSTU2 has one status where R4 has two. Its `confirmed` and `unconfirmed` are kinds of `active`. */
const allergyStatus: Conversion = (code, allergy) => {
  const member = /^(active|inactive|resolved)$/.test(textOf(code) ?? '')
    ? 'clinicalStatus'
    : 'verificationStatus';
  if (allergy[member] !== undefined) return undefined;
  const isActive = allergy['clinicalStatus'] === undefined && /^(un)?confirmed$/.test(textOf(code) ?? '');
  return { [member]: code, ...(isActive && { clinicalStatus: 'active' }) };
};

/**
 * Converts `related`. Before R4, it listed both a panel's results and other findings that affect how a result
 * must be interpreted.
 */
const related: Conversion = (value, observation, member) => {
  const targets = (...types: string[]): unknown[] =>
    objectsOf(value).flatMap(({ type, target }) => (types.includes(textOf(type) ?? '') ? [target] : []));
  return {
    hasMember: targets('has-member'),
    derivedFrom: targets('derived-from'),
    ...(targets('interfered-by', 'qualified-by').length > 0 && unread(value, observation, member)),
  };
};

/** A member that R4 keeps in the root provision of a Consent. */
const inProvision =
  (name?: string): Conversion =>
  (value, { provision }, member) => ({
    provision: {
      ...(objectsOf(provision).length > 1 ? { provision } : objectsOf(provision)[0]),
      [name ?? member]: value,
    },
  });

const PROVISION_DEPTH_MAX = 8;

/** In R5 each level of provisions is an exception to the decision around it, and so has the opposite type. */
function provisionOf(element: JsonObject, type: 'deny' | 'permit', depth: number): JsonObject {
  const inner = objectsOf(element['provision']);
  if (inner.length === 0) return { ...element, type };
  if (depth >= PROVISION_DEPTH_MAX) return { ...unread(inner, element, 'provision'), type };
  const opposite = type === 'deny' ? 'permit' : 'deny';
  return { ...element, type, provision: inner.map((one) => provisionOf(one, opposite, depth + 1)) };
}

const decision: Conversion = (type, consent, member) =>
  type === 'deny' || type === 'permit'
    ? { provision: provisionOf({ provision: consent['provision'] }, type, 0) }
    : unread(type, consent, member);

const dutchExtension = (extensions: unknown, name: string): JsonObject | undefined =>
  objectsOf(extensions).find(
    ({ url }) => url === `http://nictiz.nl/fhir/StructureDefinition/zib-TreatmentDirective-${name}`,
  );

/**
 * Converts a Dutch STU3 treatment directive. Its extensions (yes, yes with limits, or no) become an R4
 * provision.
 */
const treatmentDirective: Conversion = (modifiers, consent) => {
  const permitted = dutchExtension(modifiers, 'TreatmentPermitted');
  const answer = at(permitted, 'valueCodeableConcept', 'coding', 'code');
  const treatment = dutchExtension(consent['extension'], 'Treatment')?.['valueCodeableConcept'];
  if (treatment === undefined || !/^(JA|JA_MAAR|NEE)$/.test(textOf(answer) ?? '')) return undefined;
  const limits = objectsOf(consent['except']).flatMap(
    ({ extension }) => textOf(dutchExtension(extension, 'Restrictions')?.['valueString']) ?? [],
  );
  return {
    modifierExtension: objectsOf(modifiers).filter((one) => one !== permitted),
    provision: { type: answer === 'NEE' ? 'deny' : 'permit', code: [treatment] },
    ...asNote([...(answer === 'JA_MAAR' ? ['Only with restrictions'] : []), ...limits]),
  };
};

/** An exception that only holds the restrictions of a Dutch treatment directive is not a refusal. */
const exceptions: Conversion = (value, consent, member) =>
  inProvision('provision')(
    objectsOf(value).filter(
      ({ extension, code }) => code !== undefined || !dutchExtension(extension, 'Restrictions'),
    ),
    consent,
    member,
  );

const deviceName: Conversion = (value, device) => ({
  deviceName: [
    ...objectsOf(device['deviceName']),
    ...[value]
      .flat()
      .map((one) => (isObject(one) ? (one['value'] ?? one['name']) : one))
      .flatMap((name) => (name === undefined ? [] : { name, type: 'other' })),
  ],
});

/** Unwraps R5's CodeableReference where R4 has a CodeableConcept. */
const CONCEPT = eachWith((one) =>
  'concept' in one || isObject(one['reference']) ? (conceptsOf(one)[0] ?? {}) : one,
);

/** A reference without a label stays, because only the display can resolve it. */
const MANIFESTATION = eachWith((one) =>
  'concept' in one || isObject(one['reference']) ? (conceptsOf(one)[0] ?? one) : one,
);

/** A further item of a DSTU2 order. Its site goes into its name, because the order's site is that of the first item. */
const itemDetail = ({ code, bodySite }: JsonObject): JsonObject[] =>
  objectsOf(code).map((one) =>
    labelOf(bodySite) ? { ...one, text: `${labelOf(one)} (${labelOf(bodySite)})` } : one,
  );

/** R5 may name a site by a reference, of which only the label can be read here. */
const siteLabel: Conversion = (value, { resourceType, bodySite }) => {
  const sites = conceptsOf(value);
  if (sites.length === 0 || bodySite !== undefined) return undefined;
  return { bodySite: resourceType === 'Observation' ? sites[0] : sites };
};

const RANGES: Conversions = { referenceRange: each({ meaning: 'type' }) };

const agent = (member: string): Conversion => eachWith((one) => objectsOf(one[member])[0] ?? one);

export const CLINICAL_CONVERSIONS: Readonly<Record<string, Conversions>> = {
  AllergyIntolerance: {
    substance: 'code',
    status: allergyStatus,
    clinicalStatus: codedIn('allergyintolerance-clinical'),
    verificationStatus: codedIn('allergyintolerance-verification'),
    criticality: recode({ CRITH: 'high', CRITL: 'low', CRITU: 'unable-to-assess' }),
    onset: 'onsetDateTime',
    lastOccurence: 'lastOccurrence',
    assertedDate: 'recordedDate',
    reporter: 'asserter',
    reaction: each({ manifestation: MANIFESTATION, certainty: (code) => asNote(textOf(code) ?? []) }),
  },
  Condition: {
    patient: 'subject',
    clinicalStatus: codedIn('condition-clinical'),
    verificationStatus: codedIn('condition-ver-status'),
    dateRecorded: 'recordedDate',
    assertedDate: 'recordedDate',
    onsetQuantity: 'onsetAge',
    abatementBoolean: flag,
    abatementQuantity: 'abatementAge',
    stage: (stage) => (isObject(stage) ? { stage: [stage] } : undefined),
  },
  FamilyMemberHistory: {
    notDone: negation('health-unknown'),
    notDoneReason: 'dataAbsentReason',
    deceasedQuantity: 'deceasedAge',
    condition: each({ onsetQuantity: 'onsetAge' }),
    procedure: (value) => asNote(objectsOf(value).flatMap(({ code }) => labelOf(code) ?? [])),
  },
  Observation: {
    comment: asNote,
    comments: asNote,
    related,
    bodyStructure: siteLabel,
    ...RANGES,
    component: each(RANGES),
  },
  Specimen: {
    collection: (value) => {
      const { comment, ...collection } = objectsOf(value)[0] ?? {};
      return comment === undefined ? undefined : { collection, ...asNote(comment) };
    },
  },
  ImagingStudy: {
    procedure: (value) => (conceptsOf(value).length === 0 ? undefined : { procedureCode: conceptsOf(value) }),
  },
  DiagnosticReport: { codedDiagnosis: 'conclusionCode', performer: agent('actor') },
  Procedure: {
    reason: reasons,
    reasonCodeableConcept: listIn('reasonCode'),
    reasonNotPerformed: statusReasons,
    complication: CONCEPT,
    occurrenceDateTime: 'performedDateTime',
    occurrencePeriod: 'performedPeriod',
    occurrenceString: 'performedString',
    occurrenceAge: 'performedAge',
    occurrenceRange: 'performedRange',
  },
  ServiceRequest: {
    patient: 'subject',
    asNeededBoolean: flag,
    serviceRequested: (services) => ({
      code: objectsOf(services)[0],
      orderDetail: objectsOf(services).slice(1),
    }),
    // Each item of a DSTU2 DiagnosticOrder may have a status of its own.
    item: (items, order, member) => ({
      code: at(items, 'code'),
      bodySite: objectsOf(at(items, 'bodySite')),
      orderDetail: objectsOf(items).slice(1).flatMap(itemDetail),
      ...(objectsOf(items).some(({ status }) => status !== undefined && status !== order['status']) &&
        unread(items, order, member)),
    }),
    code: CONCEPT,
    type: listIn('category'),
    bodyStructure: siteLabel,
    specialty: (specialty, { code, category, text }) => ({
      performerType: specialty,
      ...((code ?? category ?? text) === undefined && { code: specialty }),
    }),
    description: asNote,
    reason: reasons,
    reasonCodeableConcept: listIn('reasonCode'),
    orderedOn: 'authoredOn',
    date: 'authoredOn',
    dateSent: 'authoredOn',
    orderer: 'requester',
    requester: agent('agent'),
    fulfillmentTime: 'occurrencePeriod',
    scheduledDateTime: 'occurrenceDateTime',
    scheduledPeriod: 'occurrencePeriod',
    scheduledTiming: 'occurrenceTiming',
    occurrenceTiming: TIMING,
    patientInstruction: (value) =>
      Array.isArray(value)
        ? asNote(objectsOf(value).flatMap((one) => textOf(one['instructionMarkdown']) ?? []))
        : undefined,
    orderDetail: each({ parameter: unread }),
  },
  Consent: {
    subject: 'patient',
    date: 'dateTime',
    decision,
    modifierExtension: treatmentDirective,
    period: inProvision(),
    actor: inProvision(),
    action: inProvision(),
    purpose: inProvision(),
    securityLabel: inProvision(),
    dataPeriod: inProvision(),
    data: inProvision(),
    except: exceptions,
    policyRule: (uri) =>
      typeof uri === 'string'
        ? { policyRule: coded('v3-ActCode', uri.replaceAll(/^.*\/|-/g, '').toUpperCase()) }
        : undefined,
  },
  Device: {
    model: 'modelNumber',
    displayName: deviceName,
    name: deviceName,
    udi: (udi, device, member) =>
      at(udi, 'name') === undefined ? undefined : deviceName(udi, device, member),
    status: recode({ available: 'active', 'not-available': 'inactive' }),
  },
  DeviceUseStatement: {
    patient: 'subject',
    device: (value) => {
      if (at(value, 'concept') === undefined && !isObject(at(value, 'reference'))) return undefined;
      return { device: referenceOf(value) };
    },
    whenUsed: 'timingPeriod',
    dateAsserted: 'recordedOn',
    indication: 'reasonCode',
    reason: reasons,
    bodySiteCodeableConcept: 'bodySite',
    bodySiteReference: (site) => ({ bodySite: conceptsOf(site)[0] }),
    bodySite: CONCEPT,
    usageStatus: unread,
    adherence: unread,
  },
  CarePlan: {
    activity: each({
      plannedActivityReference: 'reference',
      detail: each({ prohibited: 'doNotPerform', scheduledTiming: TIMING }),
    }),
  },
  Goal: { targetDate: (dueDate) => ({ target: [{ dueDate }] }) },
  Encounter: {
    reason: (value, encounter, member) =>
      reasons(
        objectsOf(value).flatMap((one) => objectsOf(one['value'] ?? one)),
        encounter,
        member,
      ),
    actualPeriod: 'period',
    admission: 'hospitalization',
  },
  Appointment: { reason: reasons, type: listIn('serviceType'), cancellationReason: 'cancelationReason' },
  DocumentReference: { class: listIn('category'), created: 'date', indexed: 'date' },
  AdverseEvent: {
    type: 'event',
    code: 'event',
    occurrenceDateTime: 'date',
    description: (text, { event }) => (event === undefined ? undefined : asNote(text)),
    suspectEntity: each({
      instanceReference: 'instance',
      instanceCodeableConcept: (concept) => ({ instance: referenceOf(concept) }),
    }),
    reaction: 'resultingCondition',
    resultingEffect: 'resultingCondition',
    category: (code) =>
      typeof code === 'string' ? { actuality: code === 'PAE' ? 'potential' : 'actual' } : undefined,
  },
  BodyStructure: {
    code: 'location',
    modifier: 'locationQualifier',
    qualifier: 'locationQualifier',
    includedStructure: unread,
  },
  DetectedIssue: {
    date: 'identifiedDateTime',
    category: (value, { code }) => (code === undefined ? { code: objectsOf(value)[0] } : undefined),
  },
  RiskAssessment: { comment: asNote, date: 'occurrenceDateTime' },
  ClinicalImpression: { plan: asNote, ruledOut: unread, resolved: unread },
  QuestionnaireResponse: { group: unread },
  VisionPrescription: { dispense: 'lensSpecification' },
};
