import { Literal, Notice } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { personNameText } from '../common/name-text.ts';

/** Lists the key maintenance that a team needs but the user cannot perform, and whom to ask. */
export function KeyNotices({
  renewal,
  earlierKeyHolders,
}: Pick<OutputOf<'team.getMembers'>, 'renewal' | 'earlierKeyHolders'>) {
  return (
    <>
      {renewal === null ? null : (
        <Notice title={t('team.renewal')} text={t(`team.renewal.${renewal.by}`)}>
          <Names people={renewal.people} />
        </Notice>
      )}
      {earlierKeyHolders.length === 0 ? null : (
        <Notice tone="wait" {...titleAndText('team.earlier-key')}>
          <Names people={earlierKeyHolders} />
        </Notice>
      )}
    </>
  );
}

function Names({ people }: { people: readonly { id: string; name: string }[] }) {
  return (
    <p>
      <Literal>{listText(people.map(({ name, id }) => personNameText(name, id)))}</Literal>
    </p>
  );
}
