/** Converts the specimen, its site and its condition, and decides whether they keep an order out of the record. */
import { Hl7Conflict } from './chart-draft.ts';
import { conceptText } from './datatypes.ts';
import type { NotedResult, OrderGroup } from './order-groups.ts';
import { fieldsOf, type Detail, type SentField } from './result-fields.ts';
import type { Field, Segment } from './segments.ts';

/** Each result repeats its order's details, so they are cut. "Also sent" then shows the field. */
const NAME_LENGTH_MAX = 256;
const NOTE_LENGTH_MAX = 2_000;
const VALUES_MAX = 16;
/** The roles of HL7 table 0369 that test the laboratory, such as controls and calibrators. */
const CONTROL_ROLE = /^[BCEFOQV]$/i;

/** The reason why an order is not filed. Only a `control` is known not to be the patient's. */
export type Block = 'control' | 'not-from-patient' | 'specimen-rejected';

export const conflictOf = (block: Block): Hl7Conflict =>
  new Hl7Conflict(block === 'control' ? 'not-from-patient' : block);

interface Details {
  readonly specimen: string;
  readonly site: string;
  /** The specimen's condition, with a line for each field. */
  readonly note: string;
  readonly block: Block | undefined;
}

const isPatientRole = (role: Field): boolean => /^P(?:ATIENT)?$/i.test(role.at(1) || role.at(2));
const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].filter(Boolean);
const textOf = (values: readonly Field[]): string =>
  distinct(values.slice(0, VALUES_MAX).map(conceptText)).join(', ').slice(0, NAME_LENGTH_MAX);

/** The values that say something about a result. The role "patient" goes without saying. */
export const notableValues = ({ detail, values }: SentField): readonly Field[] =>
  detail === 'role' ? values.filter((role) => !isPatientRole(role)) : values;

function readSegment(segment: Segment): Details {
  const fields = fieldsOf(segment);
  const valuesOf = (kind: Detail): Field[] =>
    fields.filter(({ detail }) => detail === kind).flatMap(notableValues);
  const roles = valuesOf('role');
  const role = roles.every((one) => CONTROL_ROLE.test(one.at(1))) ? 'control' : 'not-from-patient';
  const specimen = textOf(valuesOf('specimen'));
  // A source's free text may name the specimen or only mention one, so it is shown but lifts no limit.
  const isSourceText = ({ place }: SentField): boolean => specimen === '' && place === 'OBR-15.3';
  return {
    specimen,
    site: textOf(valuesOf('site')),
    note: fields
      .filter((one) => one.detail === 'condition' || one.use === 'blocking' || isSourceText(one))
      .filter((one) => notableValues(one).length > 0)
      .map((one) => `${isSourceText(one) ? 'Specimen source' : one.label}: ${textOf(notableValues(one))}`)
      .join('\n'),
    block: roles.length > 0 ? role : valuesOf('rejection').length > 0 ? 'specimen-rejected' : undefined,
  };
}

/** Caches each segment's details, because all results of an order share its segments. */
const known = new WeakMap<Segment, Details>();

function detailsOfSegment(segment: Segment): Details {
  const details = known.get(segment) ?? readSegment(segment);
  known.set(segment, details);
  return details;
}

/** Joins several descriptions of one specimen, the most specific first. */
const combine = (all: readonly Details[]): Details => ({
  specimen: all.find(({ specimen }) => specimen !== '')?.specimen ?? '',
  site: all.find(({ site }) => site !== '')?.site ?? '',
  note: distinct(all.map(({ note }) => note))
    .join('\n')
    .slice(0, NOTE_LENGTH_MAX),
  block: all.find(({ block }) => block !== undefined)?.block,
});

/** Joins the specimens that a result may come from. It takes only what they agree on, and lists them in its note. */
function anyOf(specimens: readonly Details[]): Details {
  const described = distinct(
    specimens.map(({ specimen, site, note }) => distinct([specimen, site, note]).join(', ')),
  );
  const first = combine(specimens);
  if (described.length <= 1 && specimens.every(({ block }) => block === first.block)) return first;
  const agree = (part: keyof Details): boolean => specimens.every((one) => one[part] === first[part]);
  return {
    specimen: agree('specimen') ? first.specimen : '',
    site: agree('site') ? first.site : '',
    note: `Specimens of this order: ${described.join('; ')}`.slice(0, NOTE_LENGTH_MAX),
    block: first.block === 'control' && !agree('block') ? 'not-from-patient' : first.block,
  };
}

/** The details of one result, or of the whole order. */
export function readDetails(
  { obr, specimens }: OrderGroup,
  result?: Pick<NotedResult, 'obx' | 'specimen'>,
): Details {
  const candidates = result?.specimen ? [result.specimen] : specimens;
  const specimen = anyOf(candidates.map((segments) => combine(segments.map(detailsOfSegment))));
  const details = combine([specimen, detailsOfSegment(obr)]);
  const own = result?.obx.raw(20) ? detailsOfSegment(result.obx).site : '';
  // OBX-20 may name the organ or a part of it, and leave the side to the specimen.
  return { ...details, site: distinct([details.site, own].flatMap((site) => site.split(', '))).join(', ') };
}
