import { Button, Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { KeyInformationView } from '../../worker/record/key-information.ts';
import { PersonName } from '../common/person-name.tsx';

interface CheckpointNoteProps {
  checkpoint: NonNullable<KeyInformationView['checkpoint']>;
  onCheck: () => void;
}

/**
 * Says who wrote the checkpoint that was used to select the older entries of a long record, and offers to open all
 * entries instead. It belongs to the chart's proof.
 */
export function CheckpointNote({ checkpoint, onCheck }: CheckpointNoteProps) {
  return (
    <>
      <p>
        {t('record.checkpoint.used')} <PersonName name={checkpoint.authorName} id={checkpoint.author} />
        {' · '}
        <Time atMs={checkpoint.timeMs} />
      </p>
      <Button kind="secondary" onClick={onCheck}>
        {t('record.checkpoint.check')}
      </Button>
    </>
  );
}
