import { vitalSignOf, type UrgentMeasure } from '#client/clinical';
import { t } from '../../i18n/translate.ts';
import { parseTypedNumber } from '../common/typed-number.ts';
import { plainText, type Parsed } from '../common/typed-text.ts';
import { parseMeasure } from '../entry/typed-measure.ts';
import { unitChoices } from '../record/measurements/display-scale.ts';

/**
 * Parses an alert limit into the measure's unit. A glucose or temperature may name its other unit. A bare 250 or
 * 101 is refused, because no reading could ever reach it.
 */
export function parseAlertLimit(
  { code, ucum }: Pick<UrgentMeasure, 'code' | 'ucum'>,
  text: string,
  name: string,
): Parsed<number> {
  const sign = vitalSignOf(code);
  if (sign !== undefined && unitChoices(sign).length > 1) {
    const parsed = parseMeasure(sign, plainText(text), [0, sign.plausible[1]]);
    return parsed.value === undefined ? parsed : { value: Number(parsed.value.toFixed(2)) };
  }
  const { value, error = '' } = parseTypedNumber(text, [ucum]);
  if (value === undefined) return { error: t('entry.typed.named', { name, error }) };
  return value < 0 ? { error: t('urgent.limits.negative', { name }) } : { value };
}
