import './tabs.css';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { TabShown } from './tab-shown.ts';

interface Tab {
  id: string;
  label: string;
  /** Replaces the label on a phone. */
  shortLabel?: string | undefined;
  content: () => ComponentChildren;
}

interface TabsProps {
  label: string;
  tabs: readonly Tab[];
  /** The tab that a link asks for. Its first field gets the focus. With this, the address names the tab, for bookmarks. */
  link?: { id: string | null; onFollowed: () => void };
}

/**
 * Shows one view at a time; the arrow keys move between tabs (ARIA APG, tabs). A visited tab stays mounted,
 * so it keeps its input and running work.
 */
export function Tabs({ label, tabs, link }: TabsProps) {
  const linked = tabs.find(({ id }) => id === link?.id)?.id;
  const [{ wanted, looked }, setState] = useState(() => {
    // Restore the selected tab when the user returns to the page.
    const left: unknown = linked ?? history.state;
    const { id } = tabs.find((tab) => tab.id === left) ?? tabs[0] ?? {};
    return { wanted: id, looked: new Set(id === undefined ? [] : [id]) };
  });
  // A tab disappears if the reader's access narrows.
  const chosen = (tabs.find(({ id }) => id === wanted) ?? tabs[0])?.id;
  const isReturning = useRef(history.state === linked);
  const choose = (id: string): void => {
    history.replaceState(id, '', link && addressWithTab(id === tabs[0]?.id ? undefined : id));
    setState((before) => ({ wanted: id, looked: new Set([...before.looked, id]) }));
  };
  useLayoutEffect(() => {
    if (linked === undefined) return;
    if (linked === chosen) {
      link?.onFollowed();
      if (!isReturning.current) document.querySelector<HTMLElement>(`#panel-${linked} input`)?.focus();
      isReturning.current = false;
    }
    choose(linked);
  }, [linked, chosen]);
  return (
    <div class="tabs">
      <TabList {...{ label, tabs, chosen }} onChoose={choose} />
      {tabs.map(({ id, content }) => (
        <div
          key={id}
          role="tabpanel"
          id={`panel-${id}`}
          aria-labelledby={`tab-${id}`}
          tabIndex={0}
          hidden={id !== chosen}
        >
          <TabShown.Provider value={id === chosen}>
            {id === chosen || looked.has(id) ? content() : null}
          </TabShown.Provider>
        </div>
      ))}
    </div>
  );
}

/** The row of tabs. While none is `chosen`, something else has their place, and the arrow keys move only the focus. */
export function TabList(props: {
  label: string;
  tabs: readonly Omit<Tab, 'content'>[];
  chosen?: string | undefined;
  onChoose: (id: string) => void;
}) {
  const { label, tabs, chosen, onChoose } = props;
  const move = (event: KeyboardEvent): void => {
    const isBack =
      document.documentElement.dir === 'rtl' ? event.key === 'ArrowRight' : event.key === 'ArrowLeft';
    if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return;
    const at = tabs.findIndex(({ id }) =>
      chosen ? id === chosen : `tab-${id}` === document.activeElement?.id,
    );
    const next = tabs[(at + (isBack ? tabs.length - 1 : 1)) % tabs.length];
    if (next === undefined) return;
    if (chosen) onChoose(next.id);
    document.getElementById(`tab-${next.id}`)?.focus();
  };
  return (
    <div role="tablist" aria-label={label} onKeyDown={move}>
      {tabs.map((tab) => (
        <button
          key={tab.id}
          type="button"
          role="tab"
          id={`tab-${tab.id}`}
          aria-selected={tab.id === chosen}
          aria-controls={chosen && `panel-${tab.id}`}
          tabIndex={tab.id === (chosen ?? tabs[0]?.id) ? 0 : -1}
          aria-label={tab.shortLabel && tab.label}
          data-short={tab.shortLabel}
          onClick={() => onChoose(tab.id)}
        >
          <span>{tab.label}</span>
        </button>
      ))}
    </div>
  );
}

function addressWithTab(id: string | undefined): URL {
  const url = new URL(location.href);
  if (id === undefined) url.searchParams.delete('tab');
  else url.searchParams.set('tab', id);
  return url;
}
