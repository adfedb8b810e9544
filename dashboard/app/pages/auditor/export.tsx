import { useState } from 'preact/hooks';
import { DownloadButton, PageLayout, Panel, TextField } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf, OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { takeStashedFilterForm, toEventFilter } from './filter.ts';
import { FilterFields } from './filter-fields.tsx';
import { EventCount } from './event-count.tsx';
import { ActionStatus } from '../common/action-status.tsx';

type Made = OutputOf<'auditor.exportAuditorFile'>;
type Wanted = InputOf<'auditor.exportAuditorFile'>;

/** Exports for an auditor: tables of events, FHIR AuditEvents and self-verifying files. */
export function Page() {
  const [form, setForm] = useState(takeStashedFilterForm);
  // Defaults to the person in the event filter.
  const [patient, setPatient] = useState<string>();
  // Fetch only the newest event, since that response includes the total count.
  const events = useCall('auditor.getEventPage', { filter: toEventFilter(form), shown: 1 });
  const make = useAction('auditor.exportAuditorFile');
  const [made, setMade] = useState<Made>();
  const file = async (input: Wanted): Promise<Made | undefined> => {
    setMade(undefined);
    const done = await make.run(input);
    setMade(done);
    return done;
  };
  const filter = toEventFilter(form);
  return (
    <PageLayout isWide title={t('auditor.export.title')} lead={t('auditor.export.lead')}>
      <Panel title={t('auditor.export.events')}>
        <FilterFields
          form={form}
          onChange={(next) => {
            if (next.name !== '' && next.concerning !== form.concerning) setPatient(undefined);
            setForm(next);
          }}
        />
        <CallResult state={events} what={t('administrator.reading')}>
          {(page) => <EventCount page={page} older={null} />}
        </CallResult>
        <div class="actions">
          <DownloadButton isBusy={make.isRunning} file={() => file({ format: 'csv', filter })}>
            {t('auditor.export.csv')}
          </DownloadButton>
          <DownloadButton isBusy={make.isRunning} file={() => file({ format: 'fhir', filter })}>
            {t('auditor.export.fhir')}
          </DownloadButton>
        </div>
        <p class="soft small">{t('auditor.export.events.text')}</p>
      </Panel>
      <Panel title={t('auditor.export.proofs')}>
        <p class="soft">{t('auditor.export.proofs.text')}</p>
        <TextField
          name="proof-patient"
          label={t('auditor.export.patient')}
          hint={t('auditor.export.patient.hint')}
          value={patient ?? (form.name || form.concerning)}
          onInput={setPatient}
        />
        <div class="actions">
          <DownloadButton
            isBusy={make.isRunning}
            file={() => file({ format: 'proof', patient: (patient ?? form.concerning).trim().toLowerCase() })}
          >
            {t('auditor.export.proof')}
          </DownloadButton>
          <DownloadButton isBusy={make.isRunning} file={() => file({ format: 'blocks' })}>
            {t('auditor.export.blocks')}
          </DownloadButton>
        </div>
      </Panel>
      <ActionStatus of={make} working={t('auditor.export.making')} />
      {made === undefined ? null : (
        <p role="status">
          {t('auditor.export.made', { name: made.name, count: made.count, height: made.height })}
        </p>
      )}
    </PageLayout>
  );
}
