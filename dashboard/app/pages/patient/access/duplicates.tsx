/** The merged duplicates of a record, which keep their own readers until they are erased. */
import { useState } from 'preact/hooks';
import { Button, List, ListRow, Literal, Panel } from '../../../design/index.ts';
import { minuteText } from '../../../i18n/format.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { ConfirmDialog } from '../../common/confirm-dialog.tsx';
import { ErasureGuard } from '../../common/erasure-guard.tsx';
import { shortId } from '../../common/person-name.tsx';
import type { SectionProps } from './access-row.tsx';

type Duplicate = SectionProps['list']['duplicates'][number];

const nameOf = ({ id, name }: { id: string; name: string }): string => name || shortId(id);

export function Duplicates({ list, onDone }: SectionProps) {
  return list.duplicates.map((duplicate) => {
    const { patient, readers } = duplicate;
    return (
      <Panel key={patient} title={t('access.duplicate', { id: shortId(patient) })}>
        <p>{t('access.duplicate.text')}</p>
        <p>{t(readers.length === 0 ? 'access.duplicate.nobody' : 'access.duplicate.readers')}</p>
        {readers.length === 0 ? null : (
          <List>
            {readers.map((one) => (
              <ListRow
                key={one.id}
                title={<Literal>{nameOf(one)}</Literal>}
                detail={<Literal>{listText(one.members.map(nameOf))}</Literal>}
              />
            ))}
          </List>
        )}
        {list.erasure === 'not-allowed' ? null : <Erase duplicate={duplicate} onDone={onDone} />}
      </Panel>
    );
  });
}

function Erase({ duplicate, onDone }: { duplicate: Duplicate } & Pick<SectionProps, 'onDone'>) {
  const { patient: person, erasableFromMs: fromMs } = duplicate;
  const [isOpen, setOpen] = useState(false);
  if (fromMs !== null && Date.now() < fromMs)
    return <p>{t('access.duplicate.waiting', { time: minuteText(fromMs) })}</p>;
  const label = t(fromMs === null ? 'access.duplicate.request' : 'access.duplicate.erase');
  return (
    <div class="actions">
      <Button kind="secondary" onClick={() => setOpen(true)}>
        {label}
      </Button>
      {isOpen ? (
        <ConfirmDialog
          title={label}
          action={label}
          call="account.decide"
          input={
            fromMs === null
              ? { act: 'request-erasure', person }
              : { act: 'complete-erasure', person, records: null }
          }
          guard={fromMs === null ? undefined : ErasureGuard}
          onClose={() => setOpen(false)}
          onDone={onDone}
        >
          <p>
            <strong>{t('access.duplicate', { id: shortId(person) })}</strong>
          </p>
          <p>{t('access.duplicate.erase.text')}</p>
        </ConfirmDialog>
      ) : null}
    </div>
  );
}
