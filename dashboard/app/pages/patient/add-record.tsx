import '../record/record.css';
import { Link, PageLayout, Tabs } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { ENTRY_ICONS } from '../entry/add-menu.tsx';
import { chartLocation } from '../record/chart-location.ts';
import { AddDocument } from './add-document.tsx';
import { AddMeasurement } from './add-measurement.tsx';
import { ImportFile } from './import/import-file.tsx';

export function Page() {
  const chart = chartLocation({});
  return (
    <PageLayout title={t('patient.add.title')} lead={t('patient.add.lead')}>
      <Tabs
        label={t('patient.add.ways')}
        tabs={[
          { id: 'reading', label: t('patient.add.reading'), content: () => <AddMeasurement chart={chart} /> },
          { id: 'document', label: t('patient.add.document'), content: () => <AddDocument chart={chart} /> },
          { id: 'entry', label: t('patient.add.entry'), content: () => <Entries /> },
          { id: 'import', label: t('patient.add.import'), content: () => <ImportFile chart={chart} /> },
        ]}
      />
    </PageLayout>
  );
}

function Entries() {
  return (
    <div class="actions">
      {(
        ['allergy', 'condition', 'drug', 'vaccination', 'blood-group', 'contact', 'appointment'] as const
      ).map((kind) => (
        <Link key={kind} kind="secondary" icon={ENTRY_ICONS[kind]} to={`/patient/entries/${kind}`}>
          {t(`entry.${kind}.title`)}
        </Link>
      ))}
    </div>
  );
}
