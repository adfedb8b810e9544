import { namesAllergen } from '#client/clinical';
import { Notice } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { writesAsClinician } from './writer.ts';

/** Names the current medicines that match a new allergy. It asks for no confirmation, because an allergy must never wait. */
export function MatchingMedicines({ chart, allergen }: { chart: ChartLocation; allergen: string }) {
  const state = useCall('entry.listAllergens', chart.chartRef, allergen.trim() !== '');
  if (state.kind !== 'ready') return null;
  const { medicines, quoted } = state.value;
  const matches = [
    ...medicines.map(({ name, dose }) => ({ name: formatPhrase(name), dose: formatPhrase(dose) })),
    ...[...new Set(quoted)].map((name) => ({ name, dose: '' })),
  ].filter(({ name }) => namesAllergen(name, allergen));
  if (matches.length === 0) return null;
  return (
    <Notice tone="halt" title={t('entry.check.taken')}>
      {matches.map(({ name, dose }, i) => (
        <p key={i} class="is-grave">
          {listText([name, dose].filter(Boolean), ': ')}
        </p>
      ))}
      <p>{t(writesAsClinician(chart) ? 'entry.check.taken.clinician' : 'entry.check.taken.patient')}</p>
    </Notice>
  );
}
