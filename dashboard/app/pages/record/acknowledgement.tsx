import { Link, Literal, Panel } from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { AcknowledgementView } from '../../worker/record/acknowledgement.ts';
import { personNameText } from '../common/name-text.ts';

const factsOf = ({ by, name, timeMs }: Omit<AcknowledgementView, 'comments'>) => ({
  name: personNameText(name, by),
  time: minuteText(timeMs),
});

/** Says who acknowledged an entry, with the comments. */
export function Acknowledgement({ of, base }: { of: AcknowledgementView; base: string }) {
  return (
    <Panel>
      <p>{t('record.acknowledged', factsOf(of))}</p>
      {of.comments.map((comment) => (
        <div key={comment.record}>
          <p class="said">
            <Literal>{comment.text}</Literal>
          </p>
          <p class="small">
            <Link to={`${base}/records/${comment.record}`}>
              {t('record.acknowledged.comment', factsOf(comment))}
            </Link>
          </p>
        </div>
      ))}
    </Panel>
  );
}
