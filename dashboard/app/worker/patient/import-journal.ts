/**
 * Storage for the undo journals of the patient's imports, one per file name. Journals are stored encrypted at
 * the node, so that an import can be undone from another device. Lines that do not fit there stay in this
 * browser.
 */
import { toHex, utf8 } from '#crypto';
import { ClientError, mapPerClient, SealedTable, type ImportJournal, type PhrClient } from '#client/sdk';
import { browserOfflineStore } from '../browser-store/offline-store.ts';

/** The number of journal lines per page, chosen to fit into a 256 KiB view or row. */
const PAGE_LINES = 3000;
/** Journals are padded to a multiple of this size, which hides the length of the file name. */
const PADDED_TO = 4096;
const LAST = 'last-import';

interface StoredJournal {
  /** The ids of the rows in this browser that hold the older lines. */
  pages: string[];
  lines: string[];
}

/** Releases up to 0.3.0 kept the last import's ids here. */
interface LastImportView extends Partial<Record<'ids' | 'withdrawn' | 'parts', string[]>> {
  name: string;
  atMs: number;
  isUndone?: true;
}

/** An in-memory fallback for a node without views or a browser without storage. It lasts for one sign-in. */
const inMemory = mapPerClient<unknown>();

function ignoreMissingRoute(error: unknown): undefined {
  if (!(error instanceof ClientError) || error.api?.code !== 'not-found') throw error;
}

/**
 * Unlike a cached view, a journal must not be stale, so loading and saving wait for the node and fail if it
 * fails.
 */
async function load<T>(client: PhrClient, name: string): Promise<T | undefined> {
  const bytes = await client.account.lastingView(name).catch(ignoreMissingRoute);
  if (bytes === undefined) return inMemory(client).get(name) as T | undefined;
  return (JSON.parse(new TextDecoder().decode(bytes)) as { view: T }).view;
}

async function save(client: PhrClient, name: string, view: StoredJournal | LastImportView): Promise<void> {
  const text = JSON.stringify({ view });
  const padded = text.padEnd(Math.ceil(text.length / PADDED_TO) * PADDED_TO);
  await client.account.keepView(name, utf8(padded)).catch(ignoreMissingRoute);
  inMemory(client).set(name, view);
}

export const loadLastImport = (client: PhrClient): Promise<LastImportView | undefined> => load(client, LAST);

/** After an undo, an earlier import with the same name must not be offered as the latest import. */
export async function closeLastImport(client: PhrClient, name: string): Promise<void> {
  const last = await loadLastImport(client);
  if (last?.name === name) await save(client, LAST, { name, atMs: last.atMs, isUndone: true });
}

function releasedLines(last: LastImportView | undefined, name: string): string[] {
  if (last?.name !== name || last.ids === undefined) return [];
  const { ids, withdrawn = [], parts = [] } = last;
  const lines = [...ids, ...withdrawn.map((id) => `withdrawn ${id}`), ...parts.map((id) => `part ${id}`)];
  return lines.length > 0 ? lines : ['undone'];
}

interface BrowserJournal extends ImportJournal {
  /** Whether it ended with a finished undo when it was opened. Another undo would erase an earlier import. */
  readonly isUndone: boolean;
  /** The number of imports that it has begun, which identifies the last one. */
  serial(): number;
}

const countImports = (lines: readonly string[]): number =>
  lines.filter((line) => line.startsWith('import ')).length;

/** @param isImporting makes this file the last import once it writes a line */
export async function openBrowserJournal(
  client: PhrClient,
  name: string,
  isImporting = false,
): Promise<BrowserJournal> {
  const table = new SealedTable<string[]>(client, { store: browserOfflineStore, kind: 'import-page' });
  const readPage = async (id: string): Promise<string[] | undefined> =>
    (inMemory(client).get(id) as string[] | undefined) ?? (await table.list(id)).get(id);
  const view = `import/${name}`;
  let stored = (await load<StoredJournal>(client, view)) ?? {
    pages: [],
    lines: releasedLines(await loadLastImport(client), name),
  };
  let serial = countImports(stored.lines);
  for (const id of stored.pages) {
    const page = await readPage(id);
    // Undoing from an incomplete journal would leave records behind.
    if (page === undefined) {
      stored = { pages: [], lines: [] };
      serial = 0;
      break;
    }
    serial += countImports(page);
  }
  let isAnnounced = !isImporting;
  return {
    isUndone: stored.lines.at(-1) === 'undone',
    serial: () => serial,
    async *read() {
      for (const id of stored.pages) {
        const page = await readPage(id);
        if (page === undefined) throw new ClientError('not-found', { what: 'import journal' });
        yield* page;
      }
      yield* stored.lines;
    },
    async append(more) {
      const [pages, lines] = [[...stored.pages], [...stored.lines, ...more]];
      while (lines.length > PAGE_LINES) {
        const [id, page] = [toHex(client.backend.random(16)), lines.splice(0, PAGE_LINES)];
        if (!(await table.put(id, page))) inMemory(client).set(id, page);
        pages.push(id);
      }
      stored = { pages, lines };
      serial += countImports(more);
      await save(client, view, stored);
      if (!isAnnounced) await save(client, LAST, { name, atMs: Date.now() });
      isAnnounced = true;
    },
  };
}
