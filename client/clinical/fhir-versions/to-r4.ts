/**
 * Reads a resource of FHIR DSTU2, STU3 or R5 as R4. Stored bytes never change, so this runs whenever a record is read.
 *
 * A resource does not say which version it is, so each member is recognised by its name and shape. A member of another
 * version is converted if a reader needs it, and marked `unread` if it may change the meaning and has no conversion. The
 * rest, such as links to encounters and vendors' own members, stay as they are. The result is for reading and filing; it
 * need not be valid R4.
 */
import { isObject, lookupOwn, objectsOf, resourceTypeOf, type JsonObject } from '../resource.ts';
import { CLINICAL_CONVERSIONS } from './clinical.ts';
import {
  asNote,
  convert,
  eachWith,
  negation,
  unread,
  UNREAD_ELEMENT,
  type Conversions,
} from './conversion.ts';
import { MEDICATION_CONVERSIONS } from './medication.ts';
import { withRealName } from './real-name.ts';

const BY_TYPE = { ...CLINICAL_CONVERSIONS, ...MEDICATION_CONVERSIONS };

/** Types that have another name in R4. */
const RENAMED_TYPES: Readonly<Record<string, (resource: JsonObject) => JsonObject>> = {
  MedicationOrder: () => ({ resourceType: 'MedicationRequest', intent: 'order' }),
  ProcedureRequest: serviceRequest,
  ReferralRequest: serviceRequest,
  DiagnosticOrder: serviceRequest,
  DeviceUsage: () => ({ resourceType: 'DeviceUseStatement' }),
  BodySite: () => ({ resourceType: 'BodyStructure' }),
};

/** The names that an R4 type has in other versions. A record is tagged with the name under which it was written. */
export const formerTypeNames = (type: string): string[] =>
  Object.entries(RENAMED_TYPES).flatMap(([name, rename]) =>
    resourceTypeOf(rename({})) === type ? name : [],
  );

/**
 * ServiceRequest replaced three older types. Their ids are kept distinct, so that one is not mistaken for a
 * newer version of another.
 */
function serviceRequest({ resourceType, id }: JsonObject): JsonObject {
  return {
    resourceType: 'ServiceRequest',
    ...(typeof id === 'string' && { id: `${String(resourceType)}-${id}` }),
  };
}

/** Types about a patient's care that R4 lacks and that have no conversion. */
const UNREAD_TYPES: ReadonlySet<string> = new Set(
  `DeviceUseRequest DeviceAssociation DeviceDispense Order OrderResponse RequestOrchestration NutritionIntake
  BiologicallyDerivedProductDispense GenomicStudy Sequence MedicationPrescription MedicationUsage AdverseReaction Alert
  FamilyHistory`.split(/\s+/),
);

/** Members that mean the same in every type that has them. */
const ANY_TYPE: Conversions = {
  notDone: negation('not-done'),
  notGiven: negation('not-done'),
  wasNotGiven: negation('not-done'),
  notPerformed: negation('not-done'),
  notDoneReason: 'statusReason',
  notes: asNote,
};

/**
 * Matches non-R4 flags whose names suggest negation. A resource with such a flag must not be taken at face
 * value.
 */
const NEGATING_FLAG =
  /^(is|was)?([Nn]ot[A-Z]|[Nn]egat|[Rr]efut|[Rr]etract|[Vv]oid|[Dd]eleted|[Cc]ancel|[Pp]rohibit)/;

function convertResource(resource: JsonObject): JsonObject {
  const type = resourceTypeOf(resource);
  if (UNREAD_TYPES.has(type))
    return hasUnreadElement(resource)
      ? resource
      : convert(resource, {
          resourceType: (name, ...rest) => ({ resourceType: name, ...unread(name, ...rest) }),
        });
  const renaming = lookupOwn(RENAMED_TYPES, type);
  const named = renaming === undefined ? resource : { ...resource, ...renaming(resource) };
  const converted = convert(convert(named, lookupOwn(BY_TYPE, resourceTypeOf(named)) ?? {}), ANY_TYPE);
  const flags = Object.keys(converted).filter((name) => converted[name] === true && NEGATING_FLAG.test(name));
  return withRealName(convert(converted, Object.fromEntries(flags.map((name) => [name, unread]))));
}

const CONTAINED: Conversions = { contained: eachWith(convertResource) };
const copies = new WeakMap<JsonObject, JsonObject>();

/** The resource in R4 form: itself if it is already R4 or not a resource, or else a cached copy. */
export function toR4<T>(resource: T): T {
  if (!isObject(resource)) return resource;
  const copy = copies.get(resource) ?? convert(convertResource(resource), CONTAINED);
  if (copy !== resource) copies.set(resource, copy);
  return copy as T;
}

const hasUnreadElement = ({ modifierExtension }: JsonObject): boolean =>
  objectsOf(modifierExtension).some(({ url }) => url === UNREAD_ELEMENT);
