import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import {
  CheckboxesField,
  fieldErrorIf,
  Notice,
  WithheldWarning,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { connectionState } from '../../state/network.ts';
import { useCall } from '../../state/use-call.ts';
import type { AllergenList } from '../../worker/entry/entries.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';
import { call } from '../../worker/rpc/call.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { confirmationOf, isConfirmed, medicineWarnings, type MedicineWarning } from './medicine-warnings.ts';

const FIELD = 'allergy-confirmed';
/** How long a save waits for the allergies, and how long if the connection is known to be lost. */
const [RECHECK_MS_MAX, OFFLINE_RECHECK_MS_MAX] = [10_000, 2_000];

export interface AllergyCheck {
  /** Errors that block saving until the warning is confirmed. */
  problems: FieldError[];
  /** Reads the allergies again as the medicine is saved, and returns the errors for any warning that is new. */
  recheck: () => Promise<FieldError[]>;
  warning: ComponentChildren;
}

/** The warnings that the writer has confirmed, as they are kept in the draft. */
interface Confirmation {
  value: string;
  onChange: (value: string) => void;
}

interface CheckInit {
  chart: ChartLocation;
  record?: string;
  isWanted?: boolean;
  /** The patient already takes the medicine, so an unread picture is mentioned but needs no confirmation. */
  isTaken?: boolean;
}

/**
 * Checks a medicine's name against the recorded allergies and the other medicines; an empty name has no warnings. See
 * `medicineWarnings` for `record`.
 */
export function useAllergyCheck(
  { chart, record, isWanted = true, isTaken = false }: CheckInit,
  medicine: string,
  confirmed: Confirmation,
): AllergyCheck {
  const { chartRef, treatment } = chart;
  const state = useCall('entry.listAllergens', chartRef, isWanted);
  const live = {
    list: state.kind === 'ready' ? state.value : undefined,
    isUnreached: state.kind === 'failed' || (state.kind === 'ready' && state.outdated === 'failed'),
  };
  // The result of the last recheck counts until the live list is replaced.
  const [rechecked, setRechecked] = useState<typeof live & { replaces: AllergenList | undefined }>();
  const known = rechecked !== undefined && rechecked.replaces === live.list ? rechecked : live;
  const warningsOf = (found: typeof live): MedicineWarning[] =>
    medicineWarnings(medicine, record, { ...found, isWithheld: Boolean(treatment?.withheld.length) }).filter(
      ({ kind }) => !(isTaken && kind === 'unread'),
    );
  const problemsOf = (found: typeof live): FieldError[] =>
    fieldErrorIf(
      !isConfirmed(medicine, warningsOf(found), confirmed.value),
      FIELD,
      t('entry.check.unconfirmed'),
    );
  const latest = useRef(live);
  latest.current = live;
  const recheck = async (): Promise<FieldError[]> => {
    if (medicine.trim() === '') return [];
    const list = await readAllergens(chartRef);
    const found = { list: list ?? known.list ?? latest.current.list, isUnreached: list === undefined };
    setRechecked({ ...found, replaces: latest.current.list });
    return problemsOf(found);
  };
  const [warnings, problems] = [warningsOf(known), problemsOf(known)];
  const [gravest] = warnings;
  const warning = gravest && (
    <Notice tone="halt" title={t(`entry.check.${gravest.kind}`)}>
      {warnings.map((one, i) => (
        <WarningText key={i} {...one} isTitled={i === 0} patient={chartRef.patient} />
      ))}
      <CheckboxesField
        name={FIELD}
        label={t('entry.check.question')}
        values={problems.length === 0 ? ['yes'] : []}
        onChange={(chosen) => confirmed.onChange(chosen.length > 0 ? confirmationOf(medicine, warnings) : '')}
        choices={[{ value: 'yes', label: t('entry.check.confirm') }]}
      />
    </Notice>
  );
  const hint =
    isTaken && known.list?.lacksOnlyPictures ? <p class="hint">{t('entry.check.unread')}</p> : undefined;
  return { problems, recheck, warning: warning ?? hint };
}

function WarningText({
  kind,
  text = '',
  isTitled,
  patient,
}: MedicineWarning & { isTitled: boolean; patient: string }) {
  if (kind === 'match') return <p class="is-grave">{text}</p>;
  if (kind === 'duplicate') return <p>{t('entry.check.listed', { name: text })}</p>;
  if (kind === 'withheld') return <WithheldWarning patient={patient} />;
  return (
    <>
      {isTitled ? null : <p>{t(`entry.check.${kind}`)}</p>}
      {kind === 'incomplete' || kind === 'unread' ? null : <p>{t('entry.check.unreached.text')}</p>}
    </>
  );
}

/** Undefined if they could not be read in time. A silent connection must not keep an entry from the outbox. */
function readAllergens(chartRef: ChartRef): Promise<AllergenList | undefined> {
  const stop = new AbortController();
  const { promise, resolve } = Promise.withResolvers<AllergenList | undefined>();
  const giveUp = (): void => {
    resolve(undefined);
    stop.abort();
  };
  const timer = window.setTimeout(
    giveUp,
    connectionState.peek() === 'lost' ? OFFLINE_RECHECK_MS_MAX : RECHECK_MS_MAX,
  );
  call('entry.listAllergens', chartRef, { signal: stop.signal }).then(resolve, giveUp);
  return promise.finally(() => window.clearTimeout(timer));
}
