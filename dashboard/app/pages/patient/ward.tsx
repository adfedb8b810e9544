import { Link, Page as Frame } from '../../design/index.ts';
import type { PageProps } from '../../router/routes.ts';
import { t } from '../../words/translate.ts';
import { RecordChart } from '../record/chart.tsx';
import { placeOf } from '../record/place.ts';

/** The record of somebody for whom the reader acts. */
export function Page({ parameters }: PageProps) {
  return (
    <Frame title={t('ties.guardian.ward.title')} lead={t('ties.guardian.ward.lead')} isWide>
      <RecordChart place={placeOf(parameters)} />
      <p>
        <Link to="/patient/guardians">{t('ties.guardian.ward.all')}</Link>
      </p>
    </Frame>
  );
}
