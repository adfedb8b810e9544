import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { systemdUnits } from '../../../cli/commands/setup/systemd-units.ts';
import { HEAP_FLAGS, needsHeapFlags } from '../../../cli/heap-flags.ts';
import { HL7_SERVER_OPTIONS, writeServerFolder } from '../../support/servers.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { actAsRootOn } from './other-user.ts';
import { phr } from './run-phr.ts';

let folder: string;
beforeEach(() => void (folder = join(scratchDirectory(), 'server')));
const write = (options: object): string =>
  writeServerFolder(folder, Uint8Array.of(1), new Uint8Array(32), options);
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

it.each([
  ['fhir', 'fhir', 7491],
  ['gateway', 'gateway serve', 7481],
])(
  "gives the manual's %s server a user, a unit, a scrape target and a backup",
  async (kind, command, port) => {
    const manual = readFileSync(new URL('../../../docs/INSTALL.md', import.meta.url), 'utf8');
    const options = Array.from(manual.matchAll(/```json\n([^`]*)```/g), ([, text]) => JSON.parse(text!)).find(
      ({ keystore }) => keystore === `${kind}.keystore`,
    );
    const file = write({ ...options, 'recovery-code-file': undefined });
    writeFileSync(join(folder, 'passphrase'), 'seven quiet lanterns above');
    writeFileSync(join(folder, options.keystore), '', { mode: 0o600 });
    const words = ['setup', `--${kind}`, file, '--backup', '/mnt/phr/backup'];
    expect(await phr(words)).toMatchObject({ code: 0, err: '' });
    expect(JSON.parse(read('options.json'))).toMatchObject({ ...options, backup: `/mnt/phr/backup/${kind}` });
    expect(read(`phr-${kind}.service`)).toContain(` ${command} --options ${file}\n`);
    expect(read(`phr-${kind}.service`).includes(` ${HEAP_FLAGS.join(' ')} `)).toBe(kind === 'gateway');
    // A unit of an earlier release has no flags, so the program adds them.
    expect(needsHeapFlags([...command.split(' '), '--options', file])).toBe(kind === 'gateway');
    expect(read(`phr-${kind}.service`)).toContain(`User=phr-${kind}\nReadWritePaths=${folder} -/mnt/phr\n`);
    expect(JSON.parse(read(`phr-${kind}-targets.json`))).toEqual([{ targets: [`127.0.0.1:${port}`] }]);
    expect((await phr(words)).out).toMatch(/^\nNext:/);
  },
);

it.each<[string, { options?: object; words?: string[]; prepare?: () => void }]>([
  ['a user of its own', { words: ['--user', 'phr'] }],
  ['other users can open', { prepare: () => chmodSync(folder, 0o750) }],
  ["in a node's folder", { prepare: () => writeFileSync(join(folder, '..', 'node.key'), '') }],
  ['cannot ask for a passphrase', { options: { 'recovery-code-file': undefined, account: 'north' } }],
  ['backed up whole', { options: { 'audit-queue': '.' } }],
  ['holds the passphrase', { options: { backup: '.' } }],
  ['cannot reach it', { options: { clients: '../clients.json' } }],
  ['unknown option "hl7-prot"', { options: { 'hl7-prot': 2575 } }],
  ['--url takes', { options: { url: 'https://records.example' } }],
  ['takes a time zone', { options: { 'hl7-zone': 'Mars' } }],
  ['cannot be used with --fhir', { words: ['--tls'] }],
])(
  "keeps a server's keys from the node's user, and refuses what cannot start: %s",
  async (issue, { options, words = [], prepare }) => {
    const file = write({ ...HL7_SERVER_OPTIONS, ...options });
    prepare?.();
    const before = readdirSync(folder).map(read);
    expect(await phr(['setup', '--fhir', file, ...words])).toMatchObject({
      code: 2,
      err: expect.stringContaining(issue),
    });
    expect(readdirSync(folder).map(read)).toEqual(before);
  },
);

it.each([
  [{ 'metrics-port': 999 }, true],
  [{ 'metrics-port': 9999 }, false],
])('a unit with %j may bind a privileged port: %s', async (options, mayBind) => {
  const file = write({ ...HL7_SERVER_OPTIONS, port: 7490, 'hl7-port': 2575, ...options });
  expect(await phr(['setup', '--fhir', file, '--backup', '/mnt/safe'])).toMatchObject({ code: 0 });
  expect(read('phr-fhir.service').includes('CAP_NET_BIND_SERVICE')).toBe(mayBind);
});

it('root cannot try out a server in the folder of its user', async () => {
  const file = write({ ...HL7_SERVER_OPTIONS, node: 'http://127.0.0.1:0', 'token-file': 'token' });
  actAsRootOn(folder);
  expect((await phr(['fhir', '--options', file])).err).toContain('belongs to another user');
  expect(readdirSync(folder)).not.toContain('token');
});

it('a unit hides no file that the settings name', () => {
  const unit = systemdUnits({
    program: ['/usr/bin/node', '/usr/bin/phr'],
    user: 'phr',
    configFile: '/var/lib/phr/config.json',
    directories: ['/var/lib/phr'],
    files: [join('/', 'home', 'acme', 'key.pem'), '/mnt/phr/codes.json'],
    backupDirectory: '/mnt/phr/backup',
    hasPrivilegedPort: true,
  })['phr-node.service'];
  expect(unit).toContain('ProtectHome=read-only\n');
  expect(unit).toContain('MountFlags=private\n');
  expect(unit).not.toContain('/mnt/phr');
});

it("a server's key backup has the files that its options name, but nothing that opens its keys", async () => {
  const named = ['keystore', 'clients', 'openid', 'passphrase-file', 'registrar-passphrase-file'];
  const file = write(Object.fromEntries(named.map((name) => [name, name])));
  for (const name of [...named, 'secret'])
    writeFileSync(join(folder, name), '{"client_secret_file":"secret"}');
  const copyTo = (drive: string) => phr(['backup', 'key', '--options', file, '--backup', drive]);
  const [drive, other] = [scratchDirectory(), scratchDirectory()];
  expect(await copyTo(drive)).toMatchObject({ code: 0, out: expect.stringContaining('left out') });
  expect(readdirSync(drive).toSorted()).toEqual([
    'clients',
    'genesis.cbor',
    'keystore',
    'openid',
    'options.json',
    'secret',
  ]);
  writeFileSync(join(other, 'passphrase-file'), '');
  expect(await copyTo(other)).toMatchObject({ code: 2 });
});

it("warns of a missing file in the server's folder", async () => {
  const file = write({ ...HL7_SERVER_OPTIONS, clients: 'absent.json' });
  const { code, err } = await phr(['setup', '--fhir', file]);
  expect([code, err]).toEqual([0, expect.stringContaining('absent.json does not exist')]);
});

it('quotes the folder in the advised chmod', async () => {
  folder += ' 2';
  const file = write(HL7_SERVER_OPTIONS);
  chmodSync(folder, 0o750);
  expect((await phr(['setup', '--fhir', file])).err).toContain(`go= '${folder}'`);
});
