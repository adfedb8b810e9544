import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { UndoneImport } from '#client/sdk';
import { Button, CommitNotice, Literal, Notice, Panel, Time } from '../../../design/index.ts';
import { useCall } from '../../../state/use-call.ts';
import { useConfirmation } from '../../../state/use-confirmation.ts';
import type { LastImport } from '../../../worker/patient/import.ts';
import { dateText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { ConfirmDialog } from '../../common/confirm-dialog.tsx';

/**
 * Offers to undo the last import after the user has left the import page, since a wrong file is usually
 * noticed in the record.
 */
export function UndoLastImport() {
  const state = useCall('patient.lastImport', undefined);
  const [undone, setUndone] = useState<UndoneImport>();
  const last = state.kind === 'ready' ? state.value : null;
  const onDone = (done: UndoneImport): void => {
    setUndone(done);
    state.reload();
  };
  return (
    <>
      <UndoneNotice undone={undone} />
      {last === null ? null : (
        <Panel title={t('patient.import.last')}>
          <UndoOffer last={last} onDone={onDone} />
        </Panel>
      )}
    </>
  );
}

interface OfferProps {
  onDone: (undone: UndoneImport) => void;
  /** Further buttons. */
  children?: ComponentChildren;
}

export function UndoEarlierImport({ earlier, ...props }: OfferProps & { earlier: LastImport }) {
  return (
    <Panel title={t('patient.import.earlier')}>
      <p>{t('patient.import.earlier.text')}</p>
      <UndoOffer last={earlier} {...props} />
    </Panel>
  );
}

function UndoOffer({ last, onDone: onUndone, children }: OfferProps & { last: LastImport }) {
  const { asked, ask, onClose, onDone } = useConfirmation<LastImport>(() => undefined);
  return (
    <>
      <Facts last={last} />
      <div class="actions">
        <Button kind="secondary" onClick={() => ask(last)}>
          {t('patient.import.undo')}
        </Button>
        {children}
      </div>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('patient.import.last.ask')}
          call="patient.undoBrowserImport"
          input={asked}
          action={t('patient.import.last.erase')}
          onClose={onClose}
          onDone={(done) => {
            onDone(done);
            onUndone(done);
          }}
        >
          <Facts last={asked} />
        </ConfirmDialog>
      )}
    </>
  );
}

export function UndoneNotice({ undone }: { undone: UndoneImport | undefined }) {
  const count = undone?.changedSince ?? 0;
  return (
    <>
      <CommitNotice height={undone?.height} what={t('patient.import.undone')} />
      {count === 0 ? null : <Notice text={t('patient.import.undone.changed', { count })} />}
      {undone?.waitingUntilMs === undefined ? null : (
        <Notice
          tone="wait"
          text={t('patient.import.undone.waiting', { date: dateText(undone.waitingUntilMs) })}
        />
      )}
    </>
  );
}

function Facts({ last: { name, atMs, count } }: { last: LastImport }) {
  return (
    <p class="line-facts">
      <Literal>{name}</Literal>
      {atMs === undefined ? null : <Time atMs={atMs} />}
      <span>{t('patient.import.last.count', { count })}</span>
    </p>
  );
}
