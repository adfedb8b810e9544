/** Zeroes each page of an HL7 inbox and of a gateway's queue in turn. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { nobleBackend, sha256, utf8, type PersonKeys } from '#crypto';
import { DiskCipher, EnrolmentQueue, QueueDatabase, Segmenter } from '#servers/gateway';
import { Inbox, type SqliteFile } from '#servers/hl7';
import { watchInbox } from '../../../cli/commands/fhir/vanished-inbox.ts';
import type { CliIo } from '../../../cli/command.ts';

const PAGE_BYTES = 4096;
const scratch = mkdtempSync(join(tmpdir(), 'phr-damaged-pages-'));
afterAll(() => rmSync(scratch, { recursive: true }));

interface Page {
  readonly name: string;
  readonly pageno: number;
  readonly pagetype: string;
  readonly ncell: number;
}

/** Closes a file, and yields a directory with a copy of it for each page but the schema's. */
function* damagedCopies(file: SqliteFile, path: string): Generator<[Page, string]> {
  const pages = file.all<Page>("SELECT * FROM dbstat WHERE name != 'sqlite_schema'");
  file.close();
  const bytes = readFileSync(path);
  for (const page of pages) {
    const directory = mkdtempSync(join(scratch, 'copy-'));
    const start = (page.pageno - 1) * PAGE_BYTES;
    writeFileSync(
      join(directory, path.split(/[/\\]/).at(-1)!),
      Buffer.from(bytes).fill(0, start, start + PAGE_BYTES),
    );
    yield [page, directory];
  }
}

/** The rows that a page of a table takes with it. */
const rowsOn = ({ pagetype, ncell }: Page, all: number): number =>
  pagetype === 'overflow' ? 1 : pagetype === 'leaf' ? ncell : all;

it('loses only the HL7 messages on a damaged page, holds them for staff, and takes them again', () => {
  const keys = { root: new Uint8Array(32).fill(1), id: new Uint8Array(32).fill(2) } as PersonKeys;
  const texts = Array.from({ length: 8 }, (_, i) => `Message ${i}`.padEnd(i === 3 ? 9_000 : 900, '.'));
  const receive = (inbox: Inbox, text: string): string => {
    const original = utf8(text);
    const part = { digest: text, control: text, original, isUrgent: true, labels: ['patient'] };
    return inbox.describe(inbox.save(original), [part], true);
  };
  /** A sender repeats a message that was refused. */
  const send = (inbox: Inbox, text: string): string => {
    try {
      return receive(inbox, text);
    } catch {
      return receive(inbox, text);
    }
  };
  const sound = new Inbox(join(scratch, 'inbox'), keys);
  for (const text of texts) receive(sound, text);
  for (const [page, directory] of damagedCopies(sound.file, join(scratch, 'inbox', 'inbox.sqlite'))) {
    const inbox = new Inbox(directory, keys);
    const bodies = (): string[] =>
      inbox.due(-1).flatMap(({ id }) => {
        const bytes = inbox.read(id);
        return bytes ? Buffer.from(bytes).toString() : [];
      });
    const lost = texts.filter((text) => !bodies().includes(text));
    const expected = page.name === 'bodies' ? rowsOn(page, texts.length) : 0;
    expect(lost, page.name).toHaveLength(expected);
    // SQLite cannot notice damage to the last page of a long row. The feed holds a message that it cannot decrypt.
    const isUnnoticed = page.pagetype === 'overflow' && inbox.file.damagedCopy === undefined;
    if (isUnnoticed) inbox.place([{ id: 4, reason: 'unreadable', dueMs: 0 }]);
    if (page.name === 'bodies') {
      expect(inbox.counts()).toMatchObject({ held: expected, urgent: expected });
      expect(inbox.labelled('patient', 0, -1)).toHaveLength(expected);
      inbox.discard(inbox.held(0, -1).map(({ id }) => id));
    }
    expect(inbox.file.damagedCopy !== undefined || expected === 0 || isUnnoticed).toBe(true);
    for (const text of [...lost, 'Later']) expect(send(inbox, text), page.name).toBe('new');
    expect(new Set(bodies()), page.name).toEqual(new Set([...texts, 'Later']));
    inbox.finish(inbox.due(-1).map(({ id }) => id));
    expect(inbox.counts()).toMatchObject({ queued: 0, held: 0 });
    inbox.close();
  }
});

const START_MS = Date.UTC(2026, 10, 22);
const seal = new DiskCipher(new Uint8Array(32).fill(1));
const queueIn = (file: QueueDatabase): EnrolmentQueue =>
  new EnrolmentQueue(file, { name: 'bed-1', seal, recordIdOf: sha256 });

function accept(queue: EnrolmentQueue, source: string): void {
  const readings = Array.from({ length: 20 }, (_, n) => ({
    n,
    timeMs: START_MS + n * 1000,
    code: '8867-4',
    values: [70],
    claimedMs: null,
    flags: [],
  }));
  queue.transaction(() => queue.accept({ source, readings }, { last: 20, gaps: [] }));
}

/** A gateway repeats a step that has failed. @returns the readings that it would send, and those that it reports as lost */
function drain(queue: EnrolmentQueue): { sent: number; lost: number } {
  const segmenter = new Segmenter({ queue, graceMs: 0, random: (length) => nobleBackend.random(length) });
  for (const step of [() => accept(queue, 'later'), () => segmenter.cut(START_MS)])
    try {
      step();
    } catch {
      step();
    }
  const objects = queue.waitingMonths().flatMap((month) => queue.waiting(month, 64, []));
  return { sent: objects.flatMap(({ object }) => object.samples).length, lost: queue.takeLoss() ?? 0 };
}

function filledQueue(path: string): QueueDatabase {
  const file = new QueueDatabase(path);
  const queue = queueIn(file);
  for (let i = 0; i < 16; i += 1) {
    accept(queue, `watch-${i}`);
    if (i === 7) new Segmenter({ queue, graceMs: 0, random: (n) => nobleBackend.random(n) }).cut(START_MS);
  }
  return file;
}

it("loses only the readings on a damaged page of a gateway's queue, and counts them", () => {
  const path = join(scratch, 'queue.sqlite');
  for (const [page, directory] of damagedCopies(filledQueue(path), path)) {
    QueueDatabase.markRestored(join(directory, 'queue.sqlite'));
    const file = new QueueDatabase(join(directory, 'queue.sqlite'));
    const lost = ['intake', 'objects'].includes(page.name) ? 20 * rowsOn(page, 8) : 0;
    expect(drain(queueIn(file)), page.name).toEqual({ sent: 17 * 20 - lost, lost });
    file.close();
  }
});

it('sends the other readings if one message and one segment cannot be decrypted', () => {
  const file = filledQueue(':memory:');
  for (const table of ['intake', 'objects'])
    file.run(`UPDATE ${table} SET box = zeroblob(length(box)) WHERE seq = (SELECT min(seq) FROM ${table})`);
  expect(drain(queueIn(file))).toEqual({ sent: 15 * 20, lost: 2 * 20 });
  expect(file.waitingReadings.readings).toBe(15 * 20);
  file.close();
});

it('warns of a vanished inbox until an operator has seen it', () => {
  const [directory, index] = [join(scratch, 'vanishing'), join(scratch, 'index')];
  const start = (): string | undefined => {
    const watch = watchInbox(directory, index, { err: () => undefined } as unknown as CliIo);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'inbox.sqlite'), 'pages');
    watch.noteOpened();
    return watch.warning();
  };
  expect([start(), start()]).toEqual([undefined, undefined]);
  rmSync(directory, { recursive: true });
  expect(start()).toContain('had vanished');
  rmSync(/delete (.*)\.$/.exec(start() ?? '')![1]!);
  expect(start()).toBeUndefined();
});
