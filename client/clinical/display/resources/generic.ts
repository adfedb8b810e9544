import { lookupOwn, resourceTypeOf, type JsonObject } from '../../resource.ts';
import { absenceStatement } from '../../meaning/absence.ts';
import { INTENT_LABELS } from '../../meaning/status.ts';
import { bodySitePhrase, firstConceptCode } from '../../datatypes/codeable-concept.ts';
import {
  endIfExpired,
  priorityPhrase,
  rowsAt,
  statusFields,
  statusReasonPhrase,
  type DisplayDraft,
  type DisplayRule,
} from './rule.ts';
import { asRecordedDate } from './condition.ts';
import {
  displayTimeAt,
  firstPhraseAt,
  isUnknownSystemCode,
  resourceTypeText,
} from '../../meaning/element.ts';
import type { DisplayMessageKey } from '../../wording/english.ts';
import { narrativeText } from '../../datatypes/narrative.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import type { DisplayKind } from '../types.ts';

/**
 * For a type without its own rule: the members that hold its name, details and time, in order of preference.
 */
interface Members {
  readonly kind: DisplayKind;
  /** Shown before the statement when the statement does not make the type clear. */
  readonly label?: DisplayMessageKey;
  readonly names: string;
  readonly details?: string;
  readonly times?: string;
  /** The date of recording, which is shown as such if there is no other time. */
  readonly recorded?: string;
  /** Whether the type is ongoing until it ends, like a plan, rather than a one-off event, like a visit. */
  readonly lasts?: boolean;
}

const GENERAL: Members = {
  kind: 'other',
  names: 'code title description name type category',
  details: 'description outcome value[x] reasonCode reasonReference',
  times: 'effective performed occurrence period authoredOn dateTime date created issued recorded',
};

const TYPES: Readonly<Record<string, Members>> = {
  Appointment: {
    kind: 'plan',
    names: 'description serviceType appointmentType specialty reasonCode',
    details: 'reasonCode reasonReference participant.actor comment patientInstruction',
    times: 'period start requestedPeriod',
    recorded: 'created',
  },
  Encounter: {
    kind: 'act',
    names: 'type serviceType class',
    details:
      'class reasonCode reasonReference diagnosis.condition hospitalization.dischargeDisposition location.location serviceProvider',
    times: 'period',
  },
  EpisodeOfCare: {
    kind: 'act',
    names: 'type',
    details: 'managingOrganization',
    times: 'period',
    lasts: true,
  },
  CarePlan: {
    kind: 'plan',
    label: 'care-plan',
    names: 'title category description addresses',
    details: 'description',
    times: 'period created',
  },
  CareTeam: {
    kind: 'other',
    label: 'care-team',
    names: 'name category',
    details: 'participant.member participant.period',
    times: 'period',
    lasts: true,
  },
  Goal: {
    kind: 'plan',
    label: 'goal',
    names: 'description',
    details: 'target.measure target.detail[x] target.due[x] achievementStatus',
    times: 'start statusDate',
  },
  Device: {
    kind: 'device',
    names: 'type deviceName.name modelNumber',
    details: 'manufacturer modelNumber safety',
    // No time is shown, because the manufacture date would be mistaken for the implantation date.
    times: '',
  },
  DeviceUseStatement: {
    kind: 'device',
    names: 'device',
    details: 'bodySite reasonCode reasonReference',
    times: 'timing',
    recorded: 'recordedOn',
  },
  Flag: { kind: 'alert', label: 'alert', names: 'code category', times: 'period' },
  DetectedIssue: {
    kind: 'alert',
    label: 'alert',
    names: 'code detail',
    details: 'severity detail implicated mitigation.action',
    times: 'identified',
  },
  RiskAssessment: {
    kind: 'other',
    label: 'risk',
    names: 'code method',
    details: 'mitigation',
    times: 'occurrence',
  },
  ClinicalImpression: {
    kind: 'other',
    names: 'description code summary',
    details: 'summary finding.itemCodeableConcept finding.itemReference',
    times: 'effective date',
  },
  AdverseEvent: {
    kind: 'other',
    label: 'adverse-event',
    names: 'event description',
    details:
      'severity seriousness outcome resultingCondition suspectEntity.instance suspectEntity.causality.assessment',
    times: 'date detected',
    recorded: 'recordedDate',
  },
  ImagingStudy: {
    kind: 'document',
    names: 'description procedureCode modality series.modality',
    details: 'series.bodySite series.laterality series.description',
    times: 'started',
  },
  ImmunizationEvaluation: {
    kind: 'other',
    names: 'targetDisease',
    details: 'doseStatus doseStatusReason',
    times: 'date',
  },
  Specimen: {
    kind: 'other',
    label: 'specimen',
    names: 'type',
    details: 'condition collection.bodySite',
    times: 'collection.collected receivedTime',
  },
  BodyStructure: {
    kind: 'other',
    names: 'location morphology description',
    details: 'locationQualifier morphology description',
  },
  Communication: {
    kind: 'document',
    label: 'message',
    names: 'topic category',
    details: 'payload.content[x]',
    times: 'sent received',
  },
  List: { kind: 'document', names: 'title code', details: 'emptyReason', times: 'date' },
  Coverage: {
    kind: 'other',
    label: 'coverage',
    names: 'type payor class.name',
    details: 'payor subscriberId',
    times: 'period',
    lasts: true,
  },
  Claim: {
    kind: 'other',
    label: 'claim',
    names: 'type item.productOrService',
    details: 'item.productOrService total',
    times: 'billablePeriod created',
  },
  ExplanationOfBenefit: {
    kind: 'other',
    label: 'claim',
    names: 'type item.productOrService',
    details: 'item.productOrService total.amount',
    times: 'billablePeriod created',
  },
  ClaimResponse: {
    kind: 'other',
    label: 'claim',
    names: 'type',
    details: 'disposition outcome',
    times: 'created',
  },
  Practitioner: { kind: 'person', names: 'name', details: 'qualification.code' },
  PractitionerRole: {
    kind: 'person',
    names: 'practitioner code specialty organization',
    details: 'specialty organization',
    times: 'period',
  },
  RelatedPerson: {
    kind: 'person',
    names: 'name relationship',
    details: 'relationship telecom',
    times: 'period',
  },
  Organization: { kind: 'other', names: 'name type', details: 'type telecom' },
  Location: { kind: 'other', names: 'name type description', details: 'address' },
  Provenance: { kind: 'other', names: 'activity reason', details: 'agent.who', times: 'occurred recorded' },
  MessageHeader: { kind: 'other', names: 'eventCoding eventUri', details: 'source.name' },
  Endpoint: { kind: 'other', names: 'name connectionType', details: 'address' },
  AuditEvent: { kind: 'other', names: 'type', details: 'outcomeDesc agent.who', times: 'period recorded' },
  Task: {
    kind: 'order',
    label: 'task',
    names: 'description code',
    details: 'focus reasonCode reasonReference businessStatus',
    times: 'executionPeriod authoredOn',
  },
  SupplyDelivery: {
    kind: 'act',
    names: 'suppliedItem.itemCodeableConcept suppliedItem.itemReference type',
    times: 'occurrence',
  },
  ResearchSubject: {
    kind: 'other',
    names: 'study',
    details: 'actualArm assignedArm',
    times: 'period',
    lasts: true,
  },
  AppointmentResponse: {
    kind: 'other',
    names: 'appointment participantType',
    details: 'comment',
    times: 'start',
  },
};

const split = (members: string | undefined): string[] => members?.match(/\S+/g) ?? [];

const LASTING: ReadonlySet<DisplayKind> = new Set(['alert', 'device', 'order', 'plan']);

/**
 * The fallback rule for types without their own: shows name, details, status and time, or else the narrative.
 */
export const genericRule: DisplayRule = (resource, context) => {
  const { language } = context;
  const type = resourceTypeOf(resource);
  const members = lookupOwn(TYPES, type) ?? GENERAL;
  const absence = absenceStatement(resource);
  if (absence !== undefined) return { kind: members.kind, standing: 'excluded', statement: absence.text };
  const lasts = members.lasts ?? LASTING.has(members.kind);
  const status = statusFields(resource, lasts);
  const name = firstPhraseAt(resource, split(members.names), context);
  const isNews = (text: Phrase): boolean =>
    JSON.stringify(text) !== JSON.stringify(name) && !isUnknownSystemCode(text, resource);
  const rows = rowsAt(resource, split(members.details), context)
    .map((row) => uniquePhrases(row).filter(isNews))
    .filter((row) => row.length > 0);
  const details = uniquePhrases(rows.map((row) => joinPhrases(row)));
  const narrative = details.length === 0 ? narrativeText(resource['text']) : '';
  const intent =
    resource['intent'] === 'plan'
      ? undefined
      : lookupOwn(INTENT_LABELS, firstConceptCode(resource['intent']));
  const draft: DisplayDraft = {
    kind: members.kind,
    standing: status.standing,
    labels: [
      intent === undefined ? '' : keyedPhrase(intent),
      ...status.labels,
      resource['active'] === false ? keyedPhrase('inactive') : '',
      labelOf(resource, members, name),
    ],
    statement: isEmptyPhrase(name) ? resourceTypeText(resource) : name,
    qualifiers: [
      bodySitePhrase(type === 'DeviceUseStatement' ? undefined : resource['bodySite'], language),
      statusReasonPhrase(resource, language),
      type === 'Task' || type === 'Communication' ? priorityPhrase(resource, language) : '',
      members.label === 'claim' && firstConceptCode(resource['use']).startsWith('pre')
        ? firstConceptCode(resource['use'])
        : '',
    ],
    value: joinPhrases([...details, narrative], rows.some((row) => row.length > 1) ? '; ' : ', '),
    time:
      displayTimeAt(resource, split(members.times ?? GENERAL.times), language) ??
      asRecordedDate(displayTimeAt(resource, split(members.recorded), language)),
  };
  return lasts ? endIfExpired(draft, context) : draft;
};

/** Adds the type where the statement is ambiguous: "General Hospital" may be a person, a place or a plan. */
function labelOf(resource: JsonObject, { kind, label }: Members, name: Phrase): Phrase {
  if (isEmptyPhrase(name)) return '';
  if (label !== undefined) return keyedPhrase(label);
  return kind !== 'other' && kind !== 'person' ? '' : resourceTypeText(resource);
}
