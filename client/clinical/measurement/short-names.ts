/**
 * Guesses the test behind the short labels of analysers and monitors, such as `Lac`, `pH` or `MDC_TEMP`. Such a guess
 * serves only to raise an alert for an unmapped result.
 */
import { conceptName } from '../datatypes/codeable-concept.ts';
import { ANALYTES } from '../laboratory/analyte-table.ts';
import { analyteByName, nameKey, namesBlood } from '../laboratory/analytes.ts';
import { localCodesOf } from '../meaning/feed-result.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { specimenName } from '../meaning/specimen.ts';
import { textOf, type JsonObject } from '../resource.ts';
import { hasLimitsAtSomeAge } from '../laboratory/urgent-limits.ts';
import { SINGLE_SIGNS } from '../codes/vital-sign-codes.ts';
import { testOfCode, type Test } from '../laboratory/known-tests.ts';

const PREFIX_LENGTH_MIN = 3;

const nameOf = ({ code }: JsonObject): string => textOf(conceptName(code, 'en')) ?? '';

/** The tests with urgent limits that a label may stand for. The caller chooses among them by the unit. */
export function testsByShortName(part: JsonObject, observation: JsonObject, context: RecordContext): Test[] {
  const isBareCode = localCodesOf(part).some((code) => nameOf(part).startsWith(`${code} (`));
  const text = isBareCode ? '' : nameKey(nameOf(part).replace(/^MDC_/, ''));
  // A text that spells its code out has the last word, as in `PHE^Phenylalanine` and `HR^Fetal heart rate`.
  const codes = text.includes(' ') ? [] : localCodesOf(part).map(nameKey);
  const labels = [text, ...codes.filter((code) => !text.includes(code))];
  const isShortFor = (name: string): boolean =>
    labels.some((label) => label.length >= PREFIX_LENGTH_MIN && name.toLowerCase().startsWith(label));
  const specimen = `${nameOf(part)} ${textOf(specimenName(observation, context)) ?? ''}`;
  const setting = [specimen, ...[observation, ...parentsOf(observation, context)].map(nameOf)].join(' ');
  const isOfItsBlood = (name: string): boolean =>
    name.startsWith('Arterial') ? /\b(arterial|blda)\b/i.test(setting) : namesBlood(setting);
  const analytes = ANALYTES.filter(({ name, aliases, needsCode }) =>
    needsCode
      ? labels.includes(nameKey(name)) && isOfItsBlood(name)
      : [name, ...aliases].some(
          (one) => !one.includes(' ') && isShortFor(one) && analyteByName(one, specimen),
        ),
  );
  const signs = (part === observation ? SINGLE_SIGNS : []).filter(
    ({ names = [], words }) =>
      names.some((name) => isShortFor(name.replace('Body ', ''))) ||
      words?.split(' ').some((word) => labels.includes(word)),
  );
  return [...analytes.flatMap((one) => one.codes[0] ?? []), ...signs.map(({ code }) => code)]
    .map(testOfCode)
    .filter(({ code }) => hasLimitsAtSomeAge(code));
}
