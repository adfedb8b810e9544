import { Button, PageLayout, Panel } from '../../design/index.ts';
import { useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { Download } from './prepare-download.tsx';
import { PrintableSummary } from './printable-summary.tsx';
import { textFor } from './ward-text.ts';
import { PeriodForm, PeriodPage } from './download-period.tsx';

export function Page({ parameters }: PageProps) {
  const { patient = '' } = parameters;
  const [isShown, setShown] = useState(false);
  const [months, setMonths] = useState<readonly string[]>();
  if (months) return <PeriodPage {...{ patient, months }} onClose={() => setMonths(undefined)} />;
  return (
    <PageLayout
      title={t(isShown ? 'patient.summary' : 'patient.download.title')}
      back={backToChart(chartLocation(parameters))}
    >
      {isShown ? (
        <PrintableSummary patient={patient} onClose={() => setShown(false)} />
      ) : (
        <>
          <Panel title={t('patient.summary')}>
            <div class="stack">
              <p>{t('patient.summary.lead')}</p>
              <div class="actions">
                <Button icon="print" onClick={() => setShown(true)}>
                  {t('patient.summary.show')}
                </Button>
              </div>
              <Download patient={patient} isSummary />
            </div>
          </Panel>
          <Panel title={t('patient.download.all')}>
            <div class="stack">
              <p>{textFor(patient, 'patient.download.lead')}</p>
              <Download patient={patient} isSummary={false} />
            </div>
          </Panel>
          <Panel title={t('patient.period')}>
            <PeriodForm onChoose={setMonths} />
          </Panel>
        </>
      )}
    </PageLayout>
  );
}
