import './observations-form.css';
import { unitText, type VitalSign } from '#client/clinical';
import { TextField } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { unitChoices } from '../record/measurements/display-scale.ts';
import { measureText, measureUnit, NO_UNIT, withText, withUnit } from './typed-measure.ts';

const unitLabel = (unit: string): string =>
  unit === NO_UNIT ? t('entry.result.unit') : currentLocale().unit(unitText(unit));

/** The field of one vital sign. The unit beside it is always the one in which it will be read. */
export function MeasureField(props: {
  sign: VitalSign;
  name: string;
  label: string;
  value: string;
  onInput: (value: string) => void;
}) {
  const { sign, name, label, value, onInput } = props;
  const [unit, choices] = [measureUnit(sign, value), unitChoices(sign)];
  const selector = (
    <select
      id={`${name}-unit`}
      class="input"
      aria-label={t('record.series.unit', { sign: measurementName(sign.code) })}
      value={unit}
      onChange={(event) => onInput(withUnit(sign, value, event.currentTarget.value))}
    >
      {(choices.includes(unit) ? choices : [unit, ...choices]).map((one) => (
        <option key={one} value={one}>
          {unitLabel(one)}
        </option>
      ))}
    </select>
  );
  return (
    <TextField
      {...{ name, label }}
      value={measureText(value)}
      onInput={(text) => onInput(withText(sign, value, text))}
      inputMode="decimal"
      lengthMax={40}
      suffix={choices.length > 1 ? selector : unitLabel(unit)}
    />
  );
}
