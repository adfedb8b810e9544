/**
 * The use of each field of a result's segments (v2.9, chapters 4, 7 and 13). A field is `shown` under "Also sent"
 * unless this table gives it another use, so a field that nobody foresaw is never dropped.
 */
import { namesBlood } from '../laboratory/analytes.ts';
import { isOtherSpecimen, OTHER_SPECIMEN_CODE, titlesOtherSpecimen } from '../laboratory/specimen-names.ts';
import { lookupOwn } from '../resource.ts';
import type { Field, Segment } from './segments.ts';

/** The parts of a result that `details.ts` fills from this table. */
export type Detail = 'specimen' | 'site' | 'condition' | 'rejection' | 'role';

export interface FieldRule {
  readonly label: string;
  /** A `blocking` field can keep its order out of the record. If it does not, it is converted. */
  readonly use: 'converted' | 'administrative' | 'blocking' | 'shown';
  /** The number of components that are converted, in the first repetition. Default: the whole field. */
  readonly components?: number;
  /** Set if only some values are converted. The field is then shown unless the stored entry has its words. */
  readonly words?: 'coded' | 'text';
  readonly detail?: Detail;
}

const shown = (label: string): FieldRule => ({ label, use: 'shown' });
const converted = (label: string, how: Pick<FieldRule, 'components' | 'words'> = {}): FieldRule => ({
  label,
  use: 'converted',
  ...how,
});
const coded = (label: string, detail: Detail): FieldRule => ({
  label,
  use: 'converted',
  words: 'coded',
  detail,
});
const blocking = (label: string, detail: Detail): FieldRule => ({ ...coded(label, detail), use: 'blocking' });
const ADMINISTRATIVE: FieldRule = { label: '', use: 'administrative' };
const administrative = (...positions: number[]): Record<number, FieldRule> =>
  Object.fromEntries(positions.map((position) => [position, ADMINISTRATIVE]));
const ONE_VALUE = { components: 1 };

/** A specimen source (SPS), whose components are fields in their own right. */
const SPECIMEN_SOURCE: readonly FieldRule[] = [
  coded('Specimen', 'specimen'),
  shown('Additive'),
  shown('Collection method'),
  coded('Site', 'site'),
  coded('Site modifier', 'site'),
  shown('Collection method modifier'),
  blocking('Specimen role', 'role'),
];

const RESULT_FIELDS: Readonly<Record<string, Readonly<Record<number, FieldRule | readonly FieldRule[]>>>> = {
  ORC: {
    // Order numbers and handling, the people and devices that entered the order, addresses and billing.
    ...administrative(2, 3, 4, 6, 8, 9, 10, 11, 13, 15, 17, 18, 19, 20, 22, 23, 24, 26, 29, 30, 32, 33),
    // The order's progress. Only a cancellation affects its results.
    ...administrative(1, 5),
    7: shown('Timing'),
    12: shown('Ordered by'),
    14: shown('Call-back number'),
    16: shown('Reason for the change'),
    21: shown('Ordering facility'),
    25: shown('Order status modifier'),
    27: shown('Expected at'),
    28: shown('Confidentiality'),
    31: shown('Parent test'),
  },
  OBR: {
    // Order numbers, the laboratory's section and staff, charges, scheduling and transport.
    ...administrative(1, 2, 3, 6, 10, 23, 24, 29, 30, 34, 35, 36, 37, 38, 40, 41, 42, 43, 51, 52, 53, 54),
    4: converted('Ordered test', { words: 'coded' }),
    5: shown('Priority'),
    7: converted('Collected', ONE_VALUE),
    8: shown('End of collection'),
    9: shown('Collected volume'),
    11: shown('Specimen action'),
    12: shown('Danger'),
    13: shown('Clinical information'),
    14: shown('Specimen received'),
    15: SPECIMEN_SOURCE,
    16: shown('Ordered by'),
    17: shown('Call-back number'),
    22: converted('Reported', ONE_VALUE),
    25: converted('Status', ONE_VALUE),
    26: shown('Parent result'),
    27: shown('Timing'),
    28: shown('Copies to'),
    31: shown('Reason for the study'),
    32: shown('Interpreted by'),
    33: shown('Assisted by'),
    39: shown('Collector’s comment'),
    44: shown('Procedure'),
    45: shown('Procedure modifier'),
    46: shown('Details of the request'),
    47: shown('Details of the procedure'),
    48: shown('Reason for repeating'),
    49: shown('Result handling'),
    50: shown('Parent test'),
  },
  OBX: {
    // Counters, the data type, access checks, identifiers, and the laboratory's address and director.
    ...administrative(1, 2, 12, 13, 21, 24, 25, 33),
    3: converted('Test', { words: 'coded' }),
    4: converted('Sub-id', { words: 'text' }),
    5: converted('Value'),
    6: converted('Unit', { components: 3 }),
    7: converted('Reference range'),
    8: converted('Flag', { words: 'coded' }),
    9: shown('Probability'),
    10: shown('Basis of the range'),
    11: converted('Status', ONE_VALUE),
    14: converted('Observed', ONE_VALUE),
    15: shown('Producer'),
    16: shown('Observer'),
    17: shown('Method'),
    18: shown('Equipment'),
    19: shown('Analysed'),
    20: coded('Site', 'site'),
    22: shown('Mood'),
    23: shown('Laboratory'),
    26: shown('Release to the patient'),
    27: shown('Root cause'),
    28: shown('Process control'),
    29: shown('Kind of observation'),
    30: shown('Subtype of observation'),
    32: shown('Reason for no value'),
  },
  NTE: {
    // The counter, and the comment's source and type.
    ...administrative(1, 2, 4),
    3: converted('Comment', { words: 'text' }),
    5: shown('Comment by'),
    6: shown('Comment entered'),
    9: converted('Comment', { words: 'coded' }),
  },
  SPM: {
    // Identifiers and counts.
    ...administrative(1, 2, 3, 26, 30, 31, 32),
    4: coded('Specimen', 'specimen'),
    5: coded('Specimen modifier', 'specimen'),
    6: shown('Additive'),
    7: shown('Collection method'),
    8: coded('Site', 'site'),
    9: coded('Site modifier', 'site'),
    10: shown('Point of entry'),
    11: blocking('Specimen role', 'role'),
    12: shown('Collected amount'),
    13: shown('Specimens in the group'),
    14: shown('Specimen description'),
    15: shown('Handling'),
    16: shown('Risk'),
    17: converted('Collected', ONE_VALUE),
    18: shown('Specimen received'),
    19: shown('Specimen expires'),
    20: shown('Specimen available'),
    21: blocking('Specimen rejected', 'rejection'),
    22: coded('Specimen quality', 'condition'),
    23: coded('Specimen appropriateness', 'condition'),
    24: coded('Specimen condition', 'condition'),
    25: shown('Remaining amount'),
    27: shown('Container'),
    28: coded('Container condition', 'condition'),
    29: shown('Relation to the parent specimen'),
  },
  SAC: {
    // Identifiers, and the container's position and dimensions.
    ...administrative(1, 2, 3, 4, 5, 7, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20),
    6: SPECIMEN_SOURCE,
    8: shown('Container status'),
    27: shown('Additive'),
    29: shown('Dilution'),
    32: shown('Haemolysis index'),
    34: shown('Lipaemia index'),
    36: shown('Icterus index'),
    40: coded('Contaminant', 'condition'),
    41: shown('Drug interference'),
  },
  TQ1: {
    ...administrative(1),
    7: shown('Start'),
    8: shown('End'),
    9: shown('Priority'),
    11: shown('Instruction'),
  },
  TCD: { 1: shown('Test'), 2: shown('Dilution'), 3: shown('Dilution on rerun') },
};

/** A populated field, or one component of a specimen source. */
export interface SentField extends FieldRule {
  /** Such as `OBX-17` or `OBR-15.4`. */
  readonly place: string;
  readonly values: readonly Field[];
}

const namesOtherSpecimen = (text: string): boolean =>
  OTHER_SPECIMEN_CODE.test(text) || titlesOtherSpecimen(text);

/**
 * Many laboratories write a specimen source as one coded value, such as `U^Urine`. Read by the standard, the specimen would
 * be an unknown `U`, and its results would be judged as blood tests.
 */
function partsOfSource(source: Field): Field[] {
  const parts = source.components.map((_, i) => source.nested(i + 1));
  const isUnderstood = source.at(1, 2) !== '' || namesOtherSpecimen(source.at(1));
  return isUnderstood || !titlesOtherSpecimen(source.at(2))
    ? parts
    : parts.with(0, source.slice(0, 2)).with(1, source.slice(0, 0));
}

/**
 * Whether only a source's free text names its specimen, as in `^^Urine`. That text may also be a remark, so it must say
 * nothing else, and it never overrules blood.
 */
function hasSpecimenInText(source: Field): boolean {
  const isNamed = [source.at(1, 1), source.at(1, 2), source.at(2)].some(
    (name) => namesBlood(name) || namesOtherSpecimen(name),
  );
  return !isNamed && (isOtherSpecimen(source.at(3)) || /^spinal fluid$/i.test(source.at(3)));
}

export function fieldsOf(segment: Segment): SentField[] {
  const rules = lookupOwn(RESULT_FIELDS, segment.name);
  return segment.positions
    .flatMap((position): SentField[] => {
      const [place, values] = [`${segment.name}-${position}`, segment.repetitions(position)];
      const rule = rules?.[position] ?? shown('');
      if ('use' in rule) return [{ ...rule, place, values }];
      const parts = values.flatMap((one) => partsOfSource(one).map((value, i) => ({ i, value })));
      return [...Map.groupBy(parts, ({ i }) => i)].map(([i, same]) => ({
        ...(rule[i === 2 && values.every(hasSpecimenInText) ? 0 : i] ?? shown('')),
        place: `${place}.${i + 1}`,
        values: same.map(({ value }) => value),
      }));
    })
    .map((field) => ({ ...field, values: field.values.filter(({ isEmpty }) => !isEmpty) }))
    .filter(({ values }) => values.length > 0);
}

/**
 * The words of a coded value (CWE): the text of each of its three codes, or else the code, and its original text. The
 * other components identify code systems and value sets, and are administrative.
 */
export const wordsOfCode = (value: Field): string[] =>
  [...[1, 4, 10].map((code) => value.at(code + 1) || value.at(code)), value.at(9)].filter(Boolean);
