import '../record/record.css';
import { useState } from 'preact/hooks';
import {
  Button,
  Data,
  Empty,
  Failure,
  Notice,
  Page as Frame,
  Panel,
  PatientBanner,
  Progress,
  Summary,
  TextField,
  Time,
} from '../../design/index.ts';
import type { PageProps } from '../../router/routes.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedContents, SharedFound, SharedGrant, SharedHolds } from '../../worker/doctor/shared.ts';
import { categoryNames, purposeName } from '../../words/clinical/names.ts';
import { said } from '../../words/reading/said.ts';
import { t } from '../../words/translate.ts';
import { Ready } from '../parts/ready.tsx';
import { Holds } from '../parts/holds.tsx';
import { useLongReading } from '../parts/newest.tsx';
import { Plots } from '../parts/measured.tsx';
import { Results } from '../parts/results.tsx';
import { monthsText } from '../parts/share-period.ts';
import { FoundRecords, NewestFound } from './found-records.tsx';
import { patientText, personText } from '../parts/names.ts';
import { OpenedShare } from './opened-share.tsx';
import { Advice } from '../contact/advice.tsx';
import { SearchHelp } from './search-help.tsx';

/** Records of somebody else's patient: found by proof, opened through the institutions, each opening with a receipt. */
export function Page({ parameters }: PageProps) {
  const grant = parameters['grant'] ?? '';
  const state = useCall('doctor.shared-grant', { grant });
  return (
    <Frame
      title={
        state.kind === 'ready'
          ? patientText(state.value.person, state.value.patient)
          : t('doctor.granted.title')
      }
      lead={t('doctor.granted.lead')}
      isWide
    >
      <Ready state={state}>
        {(terms) => (
          <>
            <Asked terms={terms} />
            <Terms terms={terms} />
            {terms.state === 'running' ? (
              <Reading terms={terms} />
            ) : (
              <Empty title={t('doctor.granted.over')}>
                <p>{t('doctor.granted.over.text')}</p>
              </Empty>
            )}
          </>
        )}
      </Ready>
    </Frame>
  );
}

/** What whoever shares it wrote, and the answer to it. */
function Asked({
  terms: { id, message, issuer, issuerName, patient, person, state },
}: {
  terms: SharedGrant;
}) {
  const name = issuer === patient ? patientText(person, patient) : personText(issuerName, issuer);
  return (
    <Panel title={t(message === '' ? 'contact.with' : 'doctor.granted.message', { name })}>
      {message === '' ? null : (
        <p class="said">
          <Data>{message}</Data>
        </p>
      )}
      <Advice grant={id} name={name} isRunning={state === 'running'} />
    </Panel>
  );
}

function Terms({ terms }: { terms: SharedGrant }) {
  const { months } = terms;
  return (
    <Summary
      rows={[
        {
          label: t('doctor.column.patient'),
          value: (
            <>
              <Data>{patientText(terms.person, terms.patient)}</Data>
              {terms.person.born === '' ? null : `${t('design.comma')}${said({ date: terms.person.born })}`}
            </>
          ),
        },
        {
          label: t('doctor.granted.from'),
          value: (
            <>
              <Data>{personText(terms.issuerName, terms.issuer)}</Data>, <Data>{terms.home}</Data>
            </>
          ),
        },
        ...(terms.issuerContact === ''
          ? []
          : [{ label: t('doctor.granted.answer'), value: <Data>{terms.issuerContact}</Data> }]),
        {
          label: t('record.category'),
          value: categoryNames(terms.categories) || t('design.unknown'),
        },
        {
          label: t('sharing.new.months'),
          value: [monthsText(months), ...(months.includes('all') ? [t('clinical.period.all')] : [])]
            .filter((text) => text !== '')
            .join('; '),
        },
        { label: t('sharing.new.purpose'), value: purposeName(terms.purpose) },
        { label: t('sharing.new.until'), value: <Time atMs={terms.expiresAtMs} /> },
      ]}
    />
  );
}

/** What stands opened on the page, and opens more of it. */
function useOpened(grant: string) {
  const open = useAction('doctor.shared-open');
  const [opened, setOpened] = useState<SharedContents>();
  const [seen, setSeen] = useState<ReadonlySet<string>>(new Set());
  const openSome = async (records: string[]): Promise<void> => {
    const next = await open.run({ grant, records });
    if (next === undefined) return;
    setOpened((before) => (before === undefined ? next : together(next, before)));
    setSeen((before) => new Set([...before, ...records]));
  };
  return { open, opened, seen, openSome };
}

function Reading({ terms }: { terms: SharedGrant }) {
  const [words, setWords] = useState('');
  const [found, setFound] = useState<SharedFound>();
  const search = useAction('doctor.shared-search');
  const { open, opened, seen, openSome } = useOpened(terms.id);
  const { step } = search;
  const isLong = useLongReading({
    kind: search.isRunning ? 'loading' : 'ready',
    ...(step === undefined ? {} : { step }),
  });
  const [asked, setAsked] = useState('');
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    setFound(undefined);
    setAsked(words);
    setFound(await search.run({ grant: terms.id, words, categories: [] }));
  };
  return (
    <>
      <KeyInformation terms={terms} />
      <form class="filter no-print" role="search" noValidate onSubmit={(event) => void submit(event)}>
        <TextField
          name="words"
          label={t('doctor.search.words')}
          hint={t('doctor.granted.search.hint')}
          type="search"
          value={words}
          onInput={setWords}
        />
        <Button type="submit" isBusy={search.isRunning}>
          {t('doctor.granted.search')}
        </Button>
      </form>
      <SearchHelp isShared />
      {search.isRunning ? <Progress step={search.step} label={t('doctor.search.working')} /> : null}
      {search.error === undefined ? null : <Failure error={search.error} />}
      {open.isRunning ? <Progress step={open.step} label={t('doctor.granted.opening')} /> : null}
      {open.error === undefined ? null : <Failure error={open.error} />}
      {opened === undefined ? null : (
        <OpenedShare
          opened={opened}
          threshold={terms.threshold}
          sheet={<Sheet terms={terms} />}
          shown={opened.count - opened.records.length}
        >
          <Plots found={opened.series} />
          <Results results={opened.results} />
        </OpenedShare>
      )}
      {isLong ? (
        <NewestFound
          input={{ grant: terms.id, words: asked }}
          read={step?.done ?? 0}
          seen={seen}
          isBusy={open.isRunning}
          onOpen={(records) => void openSome(records)}
        />
      ) : null}
      {found === undefined ? null : (
        <FoundRecords
          found={found}
          seen={seen}
          isBusy={open.isRunning}
          onOpen={(records) => void openSome(records)}
        />
      )}
    </>
  );
}

/** Allergies, problems and medicines within the share, opened when they are asked for. */
function KeyInformation({ terms }: { terms: SharedGrant }) {
  const hold = useAction('doctor.shared-holds');
  const [holds, setHolds] = useState<SharedHolds>();
  const show = async (): Promise<void> => {
    const newest = await hold.run({ grant: terms.id, isFirstLook: true });
    setHolds(newest);
    if (newest?.isComplete === false) setHolds((await hold.run({ grant: terms.id })) ?? newest);
  };
  return holds === undefined ? (
    <Panel title={t('clinical.holds')}>
      <p>{t('doctor.granted.holds')}</p>
      {hold.isRunning ? <Progress step={hold.step} label={t('doctor.granted.opening')} /> : null}
      {hold.error === undefined ? null : <Failure error={hold.error} />}
      <div class="actions">
        <Button isBusy={hold.isRunning} onClick={() => void show()}>
          {t('doctor.granted.holds.open')}
        </Button>
      </div>
    </Panel>
  ) : (
    <>
      {holds.isComplete ? null : (
        <Notice>
          <p>{t('record.list.newest')}</p>
        </Notice>
      )}
      {hold.isRunning ? <Progress step={hold.step} label={t('doctor.search.working')} /> : null}
      {hold.error === undefined ? null : <Failure error={hold.error} />}
      <PatientBanner banner={holds.banner} />
      <Holds sections={holds.sections} gap={holds.banner.gap} />
      <OpenedShare opened={holds} threshold={terms.threshold} shown={holds.count} />
    </>
  );
}

/** On paper only: under whose delegation this was read, by whom, and when it was printed. */
function Sheet({ terms }: { terms: SharedGrant }) {
  const reader = session.value.kind === 'signed-in' ? session.value.person : undefined;
  return (
    <p>
      {t('doctor.granted.sheet')} <Data>{personText(terms.issuerName, terms.issuer)}</Data>,{' '}
      <Data>{terms.home}</Data> · {t('doctor.granted.sheet.reader')}{' '}
      <Data>{personText(reader?.name ?? '', reader?.id ?? '')}</Data> · {t('doctor.granted.sheet.printed')}{' '}
      <Time atMs={Date.now()} />. {t('doctor.granted.sheet.limit')}
    </p>
  );
}

/** What was opened stays on the page when more of it is; the plots are of all that was opened. */
const together = (next: SharedContents, before: SharedContents): SharedContents => ({
  ...next,
  count: next.count + before.count,
  records: [...new Map([...next.records, ...before.records].map((one) => [one.id, one])).values()],
  receipts: [...next.receipts, ...before.receipts],
  liars: [...new Set([...next.liars, ...before.liars])],
});
