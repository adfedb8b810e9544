/** An archive's folder, without a network: what it holds, who can read it, and what a crash or a full disk leaves. */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os, { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { fromHex, toHex, utf8 } from '#crypto';
import { attach, documentReference } from '#client/clinical';
import { ArchiveFolder } from '../../../cli/commands/archive/folder.ts';
import { PrivateFiles } from '../../../cli/commands/archive/private-files.ts';
import {
  encodeManifest,
  FILE_MANIFEST_TYPE,
  FILE_PART_TYPE,
  fileIdOf,
  fileUrlOf,
} from '../../../client/sdk/records/files/manifest.ts';
import { byTier } from '../../tier.ts';
import { filesIn, textIn } from './archive-files.ts';
import { entriesIn, validationErrors } from './outside-reader.ts';
import { phr } from './run-phr.ts';

const scratch = fs.mkdtempSync(join(tmpdir(), 'phr-archive-folder-'));
const newFolder = () => join(scratch, crypto.randomUUID());
afterAll(() => fs.rmSync(scratch, { recursive: true }));
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const sha256 = (bytes) => new Uint8Array(createHash('sha256').update(bytes).digest());
const idOf = (name: string) => toHex(sha256(name));
const [ARCHIVE, PATIENT] = [idOf('archive'), idOf('patient')];
const subject = { reference: `Patient/${PATIENT}` };
const START_MS = Date.UTC(2027, 0, 3, 9);
let count = 0;

function version(
  name: string,
  resource,
  { mediaType = 'application/fhir+json', keywords = [], origin, ...more } = {},
) {
  const bytes = resource instanceof Uint8Array ? resource : utf8(JSON.stringify(resource));
  count += 1;
  return {
    record: idOf(name),
    patient: PATIENT,
    author: idOf('author'),
    authorName: 'Alice Lind',
    timeMs: START_MS + count * 60_000,
    height: count,
    sequence: count,
    previous: null,
    identity: { name: 'KELLER, Maria', born: '1961-04-12' },
    content: { mediaType, resource: bytes, keywords, origin },
    ...more,
  };
}

const order = (text: string) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  subject,
  medicationCodeableConcept: { text: 'Methotrexate' },
  dosageInstruction: [{ text }],
});
const problem = (text: string, more = {}) => ({
  resourceType: 'Condition',
  subject,
  code: { text },
  ...more,
});
const about = { subject: subject.reference, date: '2027-01-03T09:00:00Z' };
const note = attach({
  ...about,
  id: 'n',
  contentType: 'text/plain',
  title: 'Round',
  bytes: utf8('Well.\nHome.'),
});

const pieces = ['%PDF-1', '.7 end'].map(utf8);
const file = fileIdOf(12, 6, pieces.map(sha256));
const parts = pieces.map((bytes, i) => version(`part ${i}`, bytes, { mediaType: FILE_PART_TYPE }));
const manifest = version(
  'manifest',
  encodeManifest({
    mediaType: 'application/pdf',
    size: 12,
    partBytes: 6,
    parts: parts.map(({ record, content }) => ({
      record: fromHex(record),
      digest: sha256(content.resource),
    })),
  }),
  { mediaType: FILE_MANIFEST_TYPE, keywords: [{ keyword: `file-manifest:${toHex(file)}` }] },
);
const scan = version(
  'scan',
  documentReference({
    ...about,
    id: 's',
    contentType: 'application/pdf',
    title: 'Scan',
    url: fileUrlOf(file),
    size: 12,
  }),
);
const daily = version('daily', order('15 mg daily'));
const weekly = version('weekly', order('15 mg weekly'), { previous: daily.record });
const gout = version('gout', problem('Gout'));
const lost = version('lost', problem('Asthma'));
const written = [version('note', note.reference), version('text', note.binary)];
const event = (kind, id) => ({
  kind,
  patient: PATIENT,
  subject: id,
  timeMs: Date.UTC(2027, 1, 1),
  height: 99,
});

/** The node's pages of copies. The correction and the manifest come before what they refer to. */
const PAGES = [
  [weekly, manifest, scan, parts[1]],
  [daily, gout, parts[0], ...written],
];
const RANGE = {
  expected: [...PAGES.flat(), lost],
  events: [event('erased', gout.record), event('corrected', scan.record), event('erased', PATIENT)],
  cursor: 'end',
};

/** Collects as the command does. A page leaves `waiting` once it is saved. */
async function collect(path: string, waiting = [...PAGES], range = RANGE) {
  using folder = new ArchiveFolder(path, ARCHIVE);
  if (folder.cursor !== range.cursor) folder.compare(range);
  for (; waiting.length > 0; waiting.shift()) folder.save(waiting[0]);
  await folder.publish();
  return folder.count();
}

const own = (path: string, name = '') => join(path, 'patients', PATIENT, name);
const pageOf = (path: string) => textIn(own(path, 'index.html'));
const rowOf = (path: string, { record }) =>
  pageOf(path)
    .split('<tr')
    .find((row) => row.startsWith(` id="v${record}`));
const bundleOf = (path: string) => JSON.parse(textIn(own(path, 'fhir.json')));
const contentsOf = (path: string) =>
  Object.fromEntries(
    filesIn(path)
      .filter((name) => name !== 'catalogue.sqlite')
      .map((name) => [name, textIn(join(path, name)).replace(/"timestamp":".*?"/, '')]),
  );

const whole = newFolder();
await collect(whole);

describe('a collected folder', () => {
  it('has every version as it was written, and files under their own types', () => {
    for (const { record, content } of [daily, weekly, gout])
      expect(fs.readFileSync(own(whole, `versions/${record}.json`)).equals(content.resource)).toBe(true);
    expect(textIn(own(whole, `files/${toHex(file)}.pdf`))).toBe('%PDF-1.7 end');
    expect(textIn(own(whole, `files/${written[1].record}.txt`))).toBe('Well.\nHome.');
    expect(fs.existsSync(own(whole, 'parts'))).toBe(false);
  });

  it('shows corrections, erasures and gaps, and keeps the wrong dose legible', () => {
    expect(rowOf(whole, daily)).toMatch(/Replaced by.*15 mg daily/s);
    expect(rowOf(whole, weekly)).toMatch(/Alice Lind.*Corrects <a.*15 mg weekly/s);
    expect(rowOf(whole, weekly)).not.toMatch(/Replaced|Erased|Changed/);
    expect(rowOf(whole, gout)).toMatch(/Erased from the shared record on 2027-02-01.*Gout/s);
    expect(rowOf(whole, scan)).toMatch(/That version is not in this archive.*href="files\/\w+\.pdf"/s);
    expect(pageOf(whole)).toMatch(
      /KELLER, Maria.*The account and its shared record were erased.*Well.\nHome./s,
    );
    expect(pageOf(whole)).toContain(`Version ${lost.record.slice(0, 8)}`);
    expect(textIn(join(whole, 'missing.csv')).split('\r\n')[1]).toMatch(
      `${lost.record},${PATIENT},2027-01-03`,
    );
  });

  it('has valid FHIR, in which a corrected order is not a second order', () => {
    const resources = entriesIn([bundleOf(whole)]).map(({ resource }) => resource);
    expect(validationErrors([bundleOf(whole)])).toEqual([]);
    expect(JSON.stringify(resources).match(/15 mg \w+/g)).toEqual(['15 mg weekly']);
    expect(resources.filter(({ resourceType }) => resourceType === 'Patient')).toMatchObject([
      { id: PATIENT, name: [{ family: 'KELLER' }], birthDate: '1961-04-12' },
    ]);
    const urls = bundleOf(whole).entry.map(({ fullUrl }) =>
      fullUrl.replace('https://record.invalid/fhir/', ''),
    );
    const targets = resources.flatMap(({ target = [] }) => target.map(({ reference }) => reference));
    expect(urls).toEqual(expect.arrayContaining(targets));
    expect(new Set(urls).size).toBe(urls.length);
  });

  it('is closed to other users, whatever the umask', async () => {
    const path = newFolder();
    fs.mkdirSync(path, { mode: 0o755 });
    const umask = process.umask(0);
    await collect(path).finally(() => process.umask(umask));
    for (const name of ['', ...fs.readdirSync(path, { recursive: true })])
      expect(fs.statSync(join(path, name)).mode & 0o077, name).toBe(0);
  });
});

it('keeps users’ text out of markup, formulas and file names, and saves what is not FHIR', async () => {
  const [path, text] = [newFolder(), '=../../<img src=x onerror=alert(1)>\u202E"'];
  const names = { authorName: text, identity: { name: text, born: text, number: text } };
  const versions = [
    version('a', problem(text, { id: '../../x', note: [{ text }], [text]: text }), names),
    version('b', { resourceType: 'Binary', contentType: `x/${text}`, data: 'AAAA' }, names),
    version(
      'c',
      { resourceType: 'Binary', contentType: 'text/html', data: btoa('<p>&lt;img src=x&gt;</p>') },
      names,
    ),
    version('d', utf8(text), { ...names, mediaType: `text/plain;${text}` }),
    version('e', utf8('{"resourceType":'), names),
    version('f', { resourceType: text, code: 7, subject: [null] }, names),
    version('g', utf8('no manifest'), {
      ...names,
      mediaType: FILE_MANIFEST_TYPE,
      keywords: manifest.content.keywords,
    }),
  ];
  await collect(path, [versions], { expected: [{ ...lost, ...names }], events: [], cursor: 'end' });
  for (const page of [pageOf(path), textIn(join(path, 'index.html'))]) {
    expect(page).toContain('&lt;img src=x onerror');
    expect(page).not.toContain('<img');
  }
  expect(textIn(join(path, 'missing.csv'))).toContain(`"'=../../`);
  expect(filesIn(own(path, 'versions'))).toHaveLength(versions.length);
  for (const name of filesIn(own(path))) expect(name).toMatch(/^(?:\w+\/[0-9a-f]{64}|index|fhir)\.\w+$/);
});

it('marks a result that its source sent again as replaced, but not another source’s entry of that id', async () => {
  const path = newFolder();
  const sent = (name, server) => version(name, problem(name, { id: '7' }), { origin: { server } });
  const all = [
    sent('first', 'https://a.test'),
    sent('other', 'https://b.test'),
    sent('second', 'https://a.test'),
  ];
  for (const one of all) await collect(path, [[one]], { expected: [], events: [], cursor: 'end' });
  expect(all.map((one) => rowOf(path, one).includes('Replaced by'))).toEqual([true, false, false]);
});

describe('the same folder results', () => {
  /** Runs `before` ahead of each step that changes the disk, except those that it takes itself. */
  function watchDisk(before: () => void): void {
    let isInside = false;
    for (const name of ['writeFileSync', 'fsyncSync', 'renameSync', 'rmSync']) {
      const real = fs[name];
      vi.spyOn(fs, name).mockImplementation((...values) => {
        if (!isInside && !(name === 'rmSync' && String(values[0]).endsWith('.partial'))) {
          isInside = true;
          try {
            before();
          } finally {
            isInside = false;
          }
        }
        return real(...values);
      });
    }
    syncBuiltinESMExports();
  }

  it('after a crash at any step, although the node has deleted what was saved', async () => {
    const [path, waiting, crashes] = [newFolder(), [...PAGES], []];
    watchDisk(() => {
      crashes.push({ path: newFolder(), waiting: [...waiting] });
      fs.cpSync(path, crashes.at(-1).path, { recursive: true });
    });
    await collect(path, waiting);
    vi.restoreAllMocks();
    syncBuiltinESMExports();
    expect(crashes.length).toBeGreaterThan(50);
    for (const [step, crash] of [...crashes.entries()].filter(([i]) => i % byTier(3, 1) === 0)) {
      await collect(crash.path, crash.waiting);
      expect(contentsOf(crash.path), `step ${step}`).toEqual(contentsOf(whole));
    }
  });

  it('after a disk that is full again and again', async () => {
    const [path, waiting] = [newFolder(), [...PAGES]];
    let [room, failures] = [0, 0];
    watchDisk(() => {
      room -= 1;
      if (room < 0) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    });
    const fail = ({ code }) => {
      expect(code).toBe('ENOSPC');
    };
    for (; (await collect(path, waiting).catch(fail)) === undefined; room = failures) failures += 1;
    expect(failures).toBeGreaterThan(10);
    expect(contentsOf(path)).toEqual(contentsOf(whole));
  });

  it('when every copy comes twice', async () => {
    const path = newFolder();
    await collect(path);
    await collect(path, [...PAGES], { ...RANGE, cursor: 'again' });
    expect(contentsOf(path)).toEqual(contentsOf(whole));
  });
});

it('syncs a version’s file and each directory above it before it answers', () => {
  const path = newFolder();
  using folder = new ArchiveFolder(path, ARCHIVE);
  const synced = new Set();
  vi.spyOn(fs, 'fsyncSync').mockImplementation((handle) => void synced.add(fs.fstatSync(handle).ino));
  syncBuiltinESMExports();
  folder.save([gout]);
  const paths = [
    path,
    join(path, 'patients'),
    own(path),
    own(path, 'versions'),
    own(path, `versions/${gout.record}.json`),
  ];
  expect(paths.filter((one) => !synced.has(fs.statSync(one).ino))).toEqual([]);
});

it('refuses a second run, another archive, foreign files, a node’s folder and an unmounted disk', () => {
  {
    using _running = new ArchiveFolder(whole, ARCHIVE);
    expect(() => new ArchiveFolder(whole, ARCHIVE)).toThrow('is using this folder');
  }
  expect(() => new ArchiveFolder(whole, PATIENT)).toThrow('give each archive its own');
  const [node, link] = [newFolder(), newFolder()];
  fs.mkdirSync(join(node, 'data'), { recursive: true });
  fs.writeFileSync(join(node, 'node.key'), '');
  fs.symlinkSync(join(node, 'data'), link);
  for (const path of [join(node, 'archive'), link])
    expect(() => new ArchiveFolder(path, ARCHIVE)).toThrow("a node's folder");
  expect(() => new ArchiveFolder(own(whole), ARCHIVE)).toThrow('choose an empty folder');
  expect(() => new ArchiveFolder(join(newFolder(), 'archive'), ARCHIVE)).toThrow('there is no folder');
});

it.skipIf(process.platform === 'win32').each([
  ["the node's user must not read", () => vi.spyOn(os, 'userInfo').mockReturnValue({ username: 'phr' })],
  ['belongs to another user', () => vi.spyOn(process, 'getuid').mockReturnValue(process.getuid() + 1)],
  ['cannot keep other users out', () => vi.spyOn(fs, 'chmodSync').mockReturnValue()],
])('refuses a folder that others could read: %s', (message, arrange) => {
  const path = newFolder();
  fs.mkdirSync(path);
  fs.chmodSync(path, 0o755);
  arrange();
  syncBuiltinESMExports();
  expect(() => new ArchiveFolder(path, ARCHIVE)).toThrow(message);
  expect(fs.readdirSync(path)).toEqual([]);
});

it('refuses a folder without a catalogue, with a later release’s, or with a damaged one', () => {
  const path = newFolder();
  const [file, open] = [join(path, 'catalogue.sqlite'), () => new ArchiveFolder(path)[Symbol.dispose]()];
  expect(open).toThrow("is not an archive's folder");
  new ArchiveFolder(path, ARCHIVE)[Symbol.dispose]();
  open();
  {
    using database = new DatabaseSync(file);
    database.exec('PRAGMA user_version = 1000');
  }
  expect(open).toThrow('a later release');
  fs.writeFileSync(file, 'no database'.repeat(100));
  expect(open).toThrow('is damaged');
});

it('reads no file that is gone or has changed', () => {
  const path = newFolder();
  fs.mkdirSync(path);
  const files = new PrivateFiles(path);
  const digest = files.write('version', ['sound']);
  expect(files.read('version', digest)).toEqual(utf8('sound'));
  fs.writeFileSync(join(path, 'version'), 'forged');
  expect([files.read('version', digest), files.read('absent', digest)]).toEqual([undefined, undefined]);
});

it('names lost and changed files as missing, until they are back', async () => {
  const path = newFolder();
  await collect(path);
  const verify = async () => {
    using folder = new ArchiveFolder(path);
    await folder.verify();
    await folder.publish();
    return folder.count().missing;
  };
  fs.writeFileSync(own(path, `versions/${gout.record}.json`), JSON.stringify(problem('Forged')));
  fs.rmSync(own(path, `files/${toHex(file)}.pdf`));
  expect(await verify()).toBe(4);
  expect(rowOf(path, gout)).toMatch(/lost or has been changed.*Gout/s);
  expect(rowOf(path, scan)).toContain('Its file is not in this archive');
  expect(await collect(path, [parts])).toMatchObject({ missing: 2 });
  fs.cpSync(own(whole, 'versions'), own(path, 'versions'), { recursive: true });
  expect(await verify()).toBe(1);
  expect(contentsOf(path)).toEqual(contentsOf(whole));
});

it.each([false, true])(
  'lists a file that cannot be read as missing, and takes its next copy; verifying: %s',
  async (isVerifying) => {
    const path = newFolder();
    using folder = new ArchiveFolder(path, ARCHIVE);
    folder.save([gout]);
    await folder.publish();
    // A directory in its place stands for a bad sector.
    fs.rmSync(own(path, `versions/${gout.record}.json`));
    fs.mkdirSync(own(path, `versions/${gout.record}.json`));
    folder.save([daily]);
    if (isVerifying) await folder.verify();
    await folder.publish();
    expect(folder.count()).toMatchObject({ missing: 1 });
    expect(pageOf(path)).toMatch(/15 mg daily.*cannot be read.*Gout/s);
    folder.save([gout]);
    expect(folder.count()).toMatchObject({ missing: 0 });
  },
);

it.each([[[gout]], [[gout, daily]]])(
  'forgets a deleted patient whose lost file was acknowledged before: %#',
  async (versions) => {
    const path = newFolder();
    {
      using folder = new ArchiveFolder(path, ARCHIVE);
      folder.save(versions);
      await folder.publish();
      fs.rmSync(own(path, `versions/${gout.record}.json`));
      await folder.verify();
      folder.acknowledge({ record: gout.record }, 'Bad disk');
      fs.rmSync(own(path), { recursive: true });
      await folder.publish();
      folder.acknowledge({ patient: PATIENT }, 'Retention has ended');
      await folder.publish();
    }
    expect(filesIn(path).filter((name) => /Gout|KELLER/.test(textIn(join(path, name))))).toEqual([]);
  },
);

it('forgets a merge that a restart of the network has abandoned, and links only to a page that exists', async () => {
  const path = newFolder();
  using folder = new ArchiveFolder(path, ARCHIVE);
  const range = { expected: [], events: [], cursor: 'end' };
  const survivor = idOf('survivor');
  folder.save([gout]);
  folder.compare({ ...range, closures: [{ patient: PATIENT, survivor, height: 500 }] });
  await folder.publish();
  expect(pageOf(path)).toMatch(/closed as a duplicate.*has no page for that account/);
  folder.save([{ ...daily, patient: survivor }]);
  await folder.publish();
  expect(pageOf(path)).toContain(`href="../${survivor}/index.html"`);
  folder.compare({ ...range, abandonedAfter: 499 });
  await folder.publish();
  expect(pageOf(path)).not.toContain('duplicate');
});

it('keeps what a restart of the network lost, and both contents of a record that it wrote again', async () => {
  const path = newFolder();
  await collect(path);
  const again = version('gout', problem('Pseudogout'));
  const range = { expected: [daily, again], events: [], cursor: 'restarted', abandonedAfter: 0 };
  expect(await collect(path, [], range)).toMatchObject({ missing: 1 });
  expect(await collect(path, [[again]], range)).toMatchObject({ missing: 0 });
  expect(pageOf(path)).toMatch(/Gout.*Pseudogout/s);
  expect(pageOf(path)).not.toMatch(/erased/i);
  expect([daily, weekly].map((one) => rowOf(path, one).includes('restored from backups'))).toEqual([
    false,
    true,
  ]);
});

describe('phr archive acknowledge', () => {
  const acknowledge = (path, ...words) =>
    phr(['archive', 'acknowledge', '--out', path, '--reason', 'Disk <lost>', ...words]);

  it('keeps the gap listed with its reason, and a late copy still fills it', async () => {
    const path = newFolder();
    await collect(path);
    expect((await acknowledge(path)).err).toContain('choose versions');
    expect((await acknowledge(path, '--before', '2027-01-01')).err).toContain('no open gap');
    expect((await acknowledge(path, '--record', lost.record)).out).toBe(
      'Versions acknowledged: 1. Still open: 0.\n',
    );
    expect(await collect(path, [], { ...RANGE, cursor: 'again' })).toEqual({ missing: 0, acknowledged: 1 });
    expect(pageOf(path)).toContain('Disk &lt;lost&gt;');
    expect(await collect(path, [[lost]])).toEqual({ missing: 0, acknowledged: 0 });
  });

  it('leaves no text of a patient whose directory was deleted', async () => {
    const path = newFolder();
    await collect(path);
    fs.rmSync(own(path), { recursive: true });
    expect(await collect(path, [])).toMatchObject({ missing: RANGE.expected.length });
    await acknowledge(path, '--patient', PATIENT);
    for (const name of filesIn(path)) expect(textIn(join(path, name)), name).not.toMatch(/KELLER|Gout|daily/);
  });
});

it('phr setup --archive writes an hourly timer for a user of its own', async () => {
  const directory = newFolder();
  fs.mkdirSync(directory, { mode: 0o700 });
  const options = { team: ARCHIVE, out: '/srv/a b', node: 'http://127.0.0.1:1', genesis: 'g', keystore: 'k' };
  const setUp = (values, ...words) => {
    fs.writeFileSync(join(directory, 'archive.json'), JSON.stringify(values));
    return phr(['setup', '--archive', join(directory, 'archive.json'), ...words]);
  };
  for (const name of ['g', 'k', 'p']) fs.writeFileSync(join(directory, name), '');
  expect((await setUp(options)).err).toContain('cannot ask for a passphrase');
  expect((await setUp({ ...options, 'passphrase-file': 'p' }, '--user', 'phr')).err).toContain(
    'a user of its own',
  );
  const node = newFolder();
  fs.mkdirSync(node);
  fs.writeFileSync(join(node, 'node.key'), '');
  const shared = newFolder();
  fs.writeFileSync(shared, '');
  fs.chmodSync(shared, 0o644);
  for (const [change, message] of [
    [{ out: '.' }, 'holds nothing else'],
    [{ out: join(node, 'archive') }, "is in a node's folder"],
    [{ keystore: 'absent' }, 'does not exist'],
    [{ keystore: shared }, 'other users can open'],
  ])
    expect((await setUp({ ...options, 'passphrase-file': 'p', ...change })).err).toContain(message);
  expect((await setUp({ ...options, 'passphrase-file': 'p' })).out).toContain(
    'enable --now phr-archive.timer',
  );
  expect(textIn(join(directory, 'phr-archive.service'))).toMatch(
    /RequiresMountsFor="\/srv\/a b".*archive collect --options .*User=phr-archive.*UMask=0077/s,
  );
  expect(textIn(join(directory, 'phr-archive.timer'))).toContain('OnCalendar=hourly');
});

it('marks a report whose result was changed after it was written', async () => {
  const potassium = (value: number) => ({
    resourceType: 'Observation',
    id: 'k',
    status: 'final',
    subject,
    code: { text: 'Potassium' },
    valueQuantity: { value, unit: 'mmol/L' },
  });
  const first = version('first potassium', potassium(4.1));
  const panel = { resourceType: 'DiagnosticReport', status: 'final', subject, code: { text: 'Salts' } };
  const report = version('salts', { ...panel, result: [{ reference: 'Observation/k' }] });
  const second = version('second potassium', potassium(6.4), { previous: first.record });
  const later = version('later salts', { ...panel, result: [{ reference: 'Observation/k' }] });
  const [path, range] = [newFolder(), { expected: [], events: [], cursor: 'end' }];
  await collect(path, [[first, report]], range);
  expect(rowOf(path, report)).not.toContain('changed later');
  await collect(path, [[second, later]], range);
  expect(rowOf(path, report)).toMatch(new RegExp(`changed later.*#v${first.record}.*4\\.1`, 's'));
  expect(rowOf(path, later)).not.toContain('changed later');
});
