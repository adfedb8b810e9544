import { localStartMs } from '#base';
import { Fragment } from 'preact';
import { Literal } from '../../../design/index.ts';
import type { PlotEvent } from '../../../design/plot/plot-series.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { dateText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import type { MedicineMark } from '../../../worker/record/measurements/plotted-medicines.ts';

/**
 * One event for each day on which medicines changed, with links to their entries.
 * @param firstMs the start of the time axis. A change earlier on that day is drawn there.
 */
export const medicineEventsOf = (
  marks: readonly MedicineMark[],
  firstMs: number,
  base: string,
): PlotEvent[] =>
  Array.from(
    Map.groupBy(marks, ({ when }) => dateText(when)),
    ([day, same]) => ({
      timeMs: Math.max(firstMs, localStartMs(same[0]?.when ?? 0)),
      description: (
        <>
          <Literal>{day}</Literal>
          {same.map(({ kind, name, dose, record }, i) => (
            <Fragment key={i}>
              {' · '}
              <a href={`${base}/records/${record}`}>
                {t(`record.marks.${kind}`, {
                  medicine: medicineText(formatPhrase(name), formatPhrase(dose)),
                })}
              </a>
            </Fragment>
          ))}
        </>
      ),
    }),
  );

/** One run of text, because an Arabic list would reverse the parts of a Latin name that wraps. */
const medicineText = (name: string, dose: string): string => (dose === '' ? name : `${name}, ${dose}`);
