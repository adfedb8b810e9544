import { Button, Data, Panel, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { LastImport } from '../../worker/patient/import.ts';
import { t } from '../../words/translate.ts';

/** The way back from an import, after its page was left: a wrong file is mostly noticed in the record. */
export function EarlierImport({ isBusy, onUndo }: { isBusy: boolean; onUndo: (last: LastImport) => void }) {
  const state = useCall('patient.last-import', undefined);
  const last = state.kind === 'ready' ? state.value : null;
  if (last === null) return null;
  return (
    <Panel title={t('patient.import.last')}>
      <p class="line-facts">
        <Data>{last.name}</Data>
        <Time atMs={last.atMs} />
        <span>{t('patient.import.last.count', { count: last.ids.length })}</span>
      </p>
      <div class="actions">
        <Button kind="secondary" isBusy={isBusy} onClick={() => onUndo(last)}>
          {t('patient.import.undo')}
        </Button>
      </div>
    </Panel>
  );
}
