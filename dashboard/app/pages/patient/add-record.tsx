import '../record/record.css';
import { Link, PageLayout, Tabs } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { AddDocument } from './add-document.tsx';
import { AddMeasurement } from './add-measurement.tsx';
import { ImportFile } from './import/import-file.tsx';

export function Page() {
  return (
    <PageLayout title={t('patient.add.title')} lead={t('patient.add.lead')}>
      <Tabs
        label={t('patient.add.ways')}
        tabs={[
          { id: 'reading', label: t('patient.add.reading'), content: () => <AddMeasurement /> },
          { id: 'document', label: t('patient.add.document'), content: () => <AddDocument /> },
          { id: 'entry', label: t('patient.add.entry'), content: () => <Entries /> },
          { id: 'import', label: t('patient.add.import'), content: () => <ImportFile /> },
        ]}
      />
    </PageLayout>
  );
}

function Entries() {
  return (
    <div class="actions">
      {(['allergy', 'condition', 'drug', 'appointment'] as const).map((kind) => (
        <Link key={kind} kind="secondary" to={`/patient/entries/${kind}`}>
          {t(`entry.${kind}.title`)}
        </Link>
      ))}
    </div>
  );
}
