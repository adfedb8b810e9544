import './help.css';
import { h, type ComponentChild } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Chips, Loading, Notice, PageLayout } from '../../design/index.ts';
import { language, t } from '../../i18n/translate.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { isReceptionist, lastPerson } from '../../state/session.ts';
import { NotLoaded } from '../common/load-failure.tsx';
import { guidePath, GUIDES, type Guide, type GuideName, type GuideNode } from './guides.ts';

const LOADERS: Record<GuideName, () => Promise<{ default: unknown }>> = {
  patients: () => import('virtual:guide/patients'),
  clinicians: () => import('virtual:guide/clinicians'),
  desk: () => import('virtual:guide/desk'),
  administrators: () => import('virtual:guide/administrators'),
  researchers: () => import('virtual:guide/researchers'),
  account: () => import('virtual:guide/account'),
};

const GUIDE_OF_ROLE: Readonly<Record<string, GuideName>> = {
  patient: 'patients',
  doctor: 'clinicians',
  staff: 'clinicians',
  administrator: 'administrators',
  auditor: 'administrators',
  researcher: 'researchers',
};

/** The reader's own guide, or the one that the address names. A visitor gets the one about signing in. */
export function Page() {
  const query = new URLSearchParams(currentQuery.value);
  const own = isReceptionist() ? 'desk' : GUIDE_OF_ROLE[lastPerson.value?.role ?? ''];
  const name = GUIDES.find((one) => one === query.get('guide')) ?? own ?? 'account';
  const offered = GUIDES.filter((one) => own === undefined || [own, name, 'account'].includes(one));
  return (
    <PageLayout title={t('shell.help')}>
      <Chips
        label={t('public.help.guides')}
        choices={offered.map((value) => ({ value, label: t(`public.help.${value}`) }))}
        value={name}
        onChange={(next) => navigate(guidePath(next))}
      />
      {language.value === 'ar' ? <Notice text={t('public.help.english')} /> : null}
      <Article key={name} name={name} section={query.get('section')} />
    </PageLayout>
  );
}

function Article({ name, section }: { name: GuideName; section: string | null }) {
  const [guide, setGuide] = useState<Guide | 'failed'>();
  const load = (): void => {
    LOADERS[name]().then(
      (module) => setGuide(module.default as Guide),
      () => setGuide('failed'),
    );
  };
  useEffect(load, []);
  useEffect(() => {
    const heading = document.getElementById(section ?? '');
    heading?.scrollIntoView();
    heading?.focus();
  }, [guide, section]);
  if (guide === undefined) return <Loading />;
  if (guide === 'failed') return <NotLoaded onRetry={load} />;
  return (
    <article class="guide" lang="en" dir="ltr">
      <h2>{guide.title}</h2>
      <ul class="guide-contents no-print">
        {guide.sections.map(({ id, title }) => (
          <li key={id}>
            <a href={`#${id}`}>{title}</a>
          </li>
        ))}
      </ul>
      {guide.body.map(render)}
    </article>
  );
}

function render(node: GuideNode): ComponentChild {
  if (typeof node === 'string') return node;
  const [tag, attributes, ...children] = node;
  return h(tag, attributes, ...children.map(render));
}
