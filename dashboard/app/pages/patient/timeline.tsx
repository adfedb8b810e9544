import { Link, Page as Frame } from '../../design/index.ts';
import { t } from '../../words/translate.ts';
import { placeOf } from '../record/place.ts';
import { RecordList } from '../record/record-list.tsx';

export function Page() {
  const add = (
    <Link to="/patient/add" kind="secondary">
      {t('patient.home.add')}
    </Link>
  );
  return (
    <Frame title={t('patient.records.title')} lead={t('patient.records.lead')} isWide actions={add}>
      <RecordList place={placeOf({})} hasBanner />
    </Frame>
  );
}
