/**
 * Follows PILOT.md, INSTALL.md and DATA-PROTECTION.md as written on two machines with a real systemd, and disturbs
 * the generated units. The SDK stands in for the pages, and a FUSE mount for the network disk.
 */
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { toHex } from '#crypto';
import { connect, createAccount, type PhrClient } from '#client';
import { WAIT_MS } from '../tier.ts';
import { ROOT, UserShell } from './support/installed-package.ts';
import { OPERATOR_HOME, prepareMachines, SystemdMachine } from './support/systemd-machine.ts';

const STEP = { timeout: 900_000 };
const WAIT = { timeout: WAIT_MS, interval: 1_000 };
const PASSPHRASE = 'nine lanterns by the river';
const MARIA = { familyName: 'Keller', givenNames: 'maria', birthDate: '1961-04-12' };
const CONFIG = '/var/lib/phr/node/config.json';
const SERVERS = ['fhir', 'gateway'] as const;
const MONITOR_PORTS = { node: 7402, fhir: 7491, gateway: 7481 };
const TIME = new Date(Date.now() - 60_000).toISOString().replace(/\.\d+/, '');

const backend = await createNativeBackend();
const cleanup = new AsyncDisposableStack();
const recoveryCodes = new Map<SystemdMachine, string[]>();
let north: SystemdMachine, east: SystemdMachine;
let maria: PhrClient, bob: PhrClient;
let whySkipped: string | undefined;

const sectionOf = (page: string, heading: string): string =>
  readFileSync(join(ROOT, 'docs', page), 'utf8')
    .split(/^#+ /m)
    .find((text) => text.startsWith(`${heading}\n`))!;
const blocksOf = (section: string, language: string): string[] =>
  Array.from(section.matchAll(new RegExp(`\`\`\`${language}\n([^\`]+)\n *\`\`\``, 'g')), ([, text]) => text!);

/** Types the lines of a section's blocks that have this word after their `sh`. */
async function follow(machine: SystemdMachine, section: string, role: string): Promise<void> {
  const { name } = machine;
  const words: Record<string, string> = {
    NAME: name,
    ADDRESS: `phr.${name}.example`,
    DRIVE: '/media/safe',
    TIME,
  };
  const lines = blocksOf(section, `sh ${role}`).flatMap((block) => block.split('\n'));
  expect(lines).not.toEqual([]);
  for (const line of lines) {
    const command = line.replaceAll(/\b[A-Z]+\b/g, (word) => words[word] ?? word);
    // The option stands in for the administrator at the prompt.
    const out = await machine.asOperator(command.replace(/^phr keys .*/, '$& --passphrase-file passphrase'));
    if (line.startsWith('phr keys')) recoveryCodes.get(machine)!.push(/recovery code\s+(.+)/.exec(out)![1]!);
  }
}

const configure = (machine: SystemdMachine, settings: object): void =>
  machine.write(CONFIG, JSON.stringify({ ...JSON.parse(String(machine.read(CONFIG))), ...settings }));

const nodeAt = (machine: SystemdMachine) => ({
  node: 'http://127.0.0.1:7401',
  genesis: machine.read(`${OPERATOR_HOME}/genesis.cbor`),
  fetch: machine.fetch,
  backend,
});
const administratorsAt = (machine: SystemdMachine): Promise<PhrClient[]> =>
  Promise.all(
    recoveryCodes
      .get(machine)!
      .map((code) => connect({ ...nodeAt(machine), unlock: { kind: 'recovery-code', code } })),
  );

async function register(name: string, role: 'patient' | 'doctor' | 'staff', machine: SystemdMachine) {
  const profile = { family: MARIA.familyName, given: name, birthDate: MARIA.birthDate };
  const credential = { name, passphrase: PASSPHRASE };
  return (await createAccount({ ...nodeAt(machine), role, profile, credential })).client;
}

const eventually = (script: string, machine = north) => vi.waitFor(() => machine.asRoot(script), WAIT);
const mainProcess = (service: string): string => `$(systemctl show -P MainPID phr-${service})`;

/** Waits until north can save, and its servers have signed in. A server that waits for its node has no backup metrics. */
async function servicesAnswer(): Promise<void> {
  await eventually(`curl -sfm 5 127.0.0.1:${MONITOR_PORTS.node}/readyz`);
  for (const kind of SERVERS)
    await eventually(`curl -sfm 5 127.0.0.1:${MONITOR_PORTS[kind]}/metrics | grep job_late`);
}

/** Sends a signal to the services, and waits until systemd has replaced each process. */
async function signal(name: string, ...services: string[]): Promise<void> {
  const before = await Promise.all(services.map((service) => north.asRoot(`echo ${mainProcess(service)}`)));
  // A stopped service has the id 0, which would signal the test's own process group on the host.
  expect(before.map(Number)).not.toContain(0);
  await north.asRoot(`kill -${name} ${before.map((id) => id.trim()).join(' ')}`);
  for (const [i, service] of services.entries())
    await eventually(`echo ${mainProcess(service)} | grep -vxE '0|${before[i]!.trim()}'`);
  await servicesAnswer();
}

async function serverBackupsAreLate(isLate: boolean): Promise<void> {
  for (const kind of SERVERS)
    await eventually(
      `curl -sfm 5 127.0.0.1:${MONITOR_PORTS[kind]}/metrics | grep '^phr_backup_job_late.* ${Number(isLate)}$'`,
    );
}

/** A server copies its database between its first two updates, and tries again only an hour after a failure. */
async function serverDatabasesAreCopied(): Promise<void> {
  for (let update = 0; update < 2; update++) {
    const since = Date.now() / 1000;
    for (const kind of SERVERS)
      await eventually(
        `curl -sfm 5 127.0.0.1:${MONITOR_PORTS[kind]}/metrics | awk '/^phr_backup_job_time_seconds/ && $2 > ${since}' | grep .`,
      );
  }
}

/** Waits for an update of the node's backup and of each server's. */
async function backupsAdvance(disk: string): Promise<void> {
  await north.asRoot('touch /run/since');
  await maria.chart().create({ resourceType: 'Procedure', code: { text: `Dressing ${Date.now()}` } });
  for (const folder of ['continuous', ...SERVERS])
    await eventually(`find ${disk}/${folder} -type f -newer /run/since | grep .`);
  await serverBackupsAreLate(false);
}

async function unitFindings(): Promise<{ state: string; mend?: string }[]> {
  const out = await north.asOperator(`sudo -u phr phr doctor --json --config ${CONFIG} || true`);
  return JSON.parse(out).filter(({ part }) => part === 'units');
}

/** Packs the checkout, and fills a cache from which npm can install it without a network. */
async function packWithCache(cache: string): Promise<{ packed: string; npmrc: string; npm: string }> {
  const builder = new UserShell();
  cleanup.defer(() => builder.remove());
  await builder.packCheckout();
  const packed = join(builder.folder, readdirSync(builder.folder)[0]!);
  await builder.run(`npm install -g --cache '${cache}' '${packed}'`);
  const registry = (await builder.run('npm config get registry')).trim();
  const npm = dirname(dirname(realpathSync((await builder.run('command -v npm')).trim())));
  return { packed, npm, npmrc: `registry=${registry}\noffline=true\ncache=/var/cache/npm\naudit=false\n` };
}

beforeAll(async () => {
  whySkipped = await prepareMachines();
  if (whySkipped !== undefined) return;
  const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-systemd-'));
  cleanup.defer(() => rmSync(scratch, { recursive: true, force: true }));
  const cache = join(scratch, 'npm');
  const { packed, npm, npmrc } = await packWithCache(cache);
  const binds = {
    readOnly: [`${process.execPath}:/usr/local/bin/node`, `${npm}:/opt/npm`],
    writable: [`${cache}:/var/cache/npm`],
  };
  north = new SystemdMachine('north', scratch, binds);
  east = new SystemdMachine('east', scratch, binds);
  for (const machine of [north, east]) {
    cleanup.defer(() => machine.halt());
    await machine.install();
    recoveryCodes.set(machine, []);
    machine.write('root/.npmrc', npmrc);
    machine.write(`${OPERATOR_HOME}/${basename(packed)}`, readFileSync(packed));
    machine.write(`${OPERATOR_HOME}/passphrase`, PASSPHRASE);
    machine.write('/etc/fstab', '/srv/disk /mnt/phr/backup fuse.bindfs nofail,_netdev 0 0\n');
    await machine.asRoot(`ln -s /opt/npm/bin/npm-cli.js /usr/local/bin/npm
      mkdir /srv/disk /media/safe && mount -t tmpfs -o mode=755 drive /media/safe`);
  }
  await SystemdMachine.connect(north, east);
}, 2 * STEP.timeout);

beforeEach(({ skip, onTestFailed }) => {
  skip(whySkipped !== undefined, whySkipped);
  onTestFailed(async () => {
    whySkipped = 'an earlier step failed';
    process.stderr.write(await north.asRoot('journalctl --no-pager -n 60 -u phr-*'));
  });
});

afterAll(() => cleanup.disposeAsync(), STEP.timeout);

it('two clinics found a pilot under umask 027, as services', STEP, async () => {
  const members = [north, east];
  for (const machine of members) await follow(machine, sectionOf('PILOT.md', 'Set up each clinic'), 'each');
  east.write(`${OPERATOR_HOME}/north.json`, north.read(`${OPERATOR_HOME}/north.json`));
  north.write(`${OPERATOR_HOME}/east.json`, east.read(`${OPERATOR_HOME}/east.json`));
  for (const machine of members) await follow(machine, sectionOf('PILOT.md', 'Found the pilot'), 'members');
  const start = sectionOf('PILOT.md', 'Start the node');
  for (const machine of members) await follow(machine, start, 'each');
  for (const machine of members) {
    await eventually(`curl -sfm 5 127.0.0.1:${MONITOR_PORTS.node}/readyz`, machine);
    await follow(machine, start, 'check');
  }
});

it('a patient of one clinic shares a record with a doctor of the other', STEP, async () => {
  const [[atNorth], atEast] = [await administratorsAt(north), await administratorsAt(east)];
  for (const administrator of [atNorth!, atEast[0]!]) await administrator.identities.ensureKey();
  maria = await register('maria', 'patient', north);
  const { identifiers } = await atNorth!.identities.check(maria.keys.id, MARIA);
  await atNorth!.people.approve(maria.keys.id, { identifiers });
  bob = await register('bob', 'doctor', east);
  for (const administrator of atEast) await administrator.people.approve(bob.keys.id);
  await maria.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
  const terms = { delegate: bob.keys.id, expiresAtMs: Date.now() + 86_400_000 };
  const { grant } = await maria.chart().share({ ...terms, categories: ['allergy'] });
  expect((await bob.chart({ grant }).search()).entries).toHaveLength(1);
});

it('a node gets TLS on port 443, and serves a renewed certificate', STEP, async () => {
  const section = sectionOf('INSTALL.md', 'TLS for the pages');
  const issue = async (): Promise<void> => {
    await east.asOperator(`openssl req -x509 -newkey ed25519 -nodes -keyout privkey.pem -out fullchain.pem \
      -days 90 -subj /CN=east -addext subjectAltName=DNS:phr.hospital.example`);
    await follow(east, section, 'certificate');
  };
  const isServed = `curl -sfm 5 --cacert ${OPERATOR_HOME}/fullchain.pem --resolve phr.hospital.example:443:127.0.0.1 https://phr.hospital.example/`;
  await issue();
  configure(east, JSON.parse(blocksOf(section, 'json')[0]!));
  await follow(east, sectionOf('INSTALL.md', 'Renew the units'), 'renewal');
  await eventually(isServed, east);
  await issue();
  await eventually(isServed, east);
});

it.each(SERVERS)('the %s server is added as a service', STEP, async (kind) => {
  const section = sectionOf('INSTALL.md', 'Add the FHIR server or the gateway');
  const options = blocksOf(section, 'json')
    .map((text) => JSON.parse(text))
    .find(({ keystore }) => keystore === `${kind}.keystore`);
  const { keys, account } = await register(`north-${kind}`, 'staff', north);
  for (const administrator of await administratorsAt(north)) await administrator.people.approve(keys.id);
  if (kind === 'gateway') {
    configure(north, { gatewayAccount: toHex(keys.id) });
    await north.asRoot('systemctl restart phr-node');
  }
  await follow(north, section.replaceAll('fhir', kind), 'folder');
  // This gateway is on the node's machine, which is the default.
  await north.asOperator(`sudo -u phr-${kind} sh -ec 'cd; echo ${PASSPHRASE} > passphrase; cat > options.json' \
    <<< '${JSON.stringify({ ...options, node: undefined })}'`);
  await north.asOperator(`sudo -u phr-${kind} sh -ec 'cd; cat > code; phr keys --recovery-code-file code \
    --passphrase-file passphrase --out ${options.keystore} --public public.json; rm code' <<< '${account.recoveryCode()}'`);
  await follow(north, section.replaceAll('fhir', kind), 'service');
  await eventually(`ls /mnt/phr/backup/${kind} | grep .`);
  await follow(north, section.replaceAll('fhir', kind), 'settings');
});

it.each(['KILL', 'HUP', 'TERM'])('the node and the servers return after SIG%s', STEP, async (name) => {
  await servicesAnswer();
  await signal(name, 'node', ...SERVERS);
  await eventually('systemctl is-active phr-backup');
});

function survivesFaultsOf(disk: string, { isHidden }: { isHidden: boolean }): void {
  const mountAgain = `umount -l ${disk}; mount ${disk}`;
  const asNode = (command: string): Promise<string> =>
    north.asRoot(`nsenter -t ${mainProcess('node')} -m runuser -u phr -- ${command}`);
  const nodeCannotReach = async (): Promise<void> => {
    await north.asRoot(
      `runuser -u phr -- sh -ec 'touch ${disk}/probe; rm ${disk}/probe; ls ${disk}/continuous'`,
    );
    await expect(asNode(`touch ${disk}/probe`)).rejects.toThrow(/Read-only|No such file|not connected/);
    if (isHidden) await expect(asNode(`ls ${disk}/continuous`)).rejects.toThrow('No such file');
  };

  it('the services return from a plain kill while it hangs, and a record is saved', STEP, async () => {
    const daemon = (await north.asRoot('pgrep -x bindfs')).trim();
    await north.asRoot(`kill -STOP ${daemon}`);
    try {
      await signal('TERM', 'node', ...SERVERS);
      await maria.chart().create({ resourceType: 'Procedure', code: { text: `Suture ${disk}` } });
    } finally {
      await north.asRoot(`kill -KILL ${daemon}`);
    }
  });

  it('they start while it is stale, and report it', STEP, async () => {
    await expect(north.asRoot(`ls ${disk}`)).rejects.toThrow('not connected');
    await north.asRoot('systemctl restart phr-node phr-fhir phr-gateway');
    await servicesAnswer();
    await serverBackupsAreLate(true);
    await eventually(`curl -sfm 5 127.0.0.1:${MONITOR_PORTS.node}/metrics | grep -x 'phr_backup_damaged 1'`);
  });

  it('the backups resume once it is mounted again, out of the reach of the node', STEP, async () => {
    await north.asRoot(mountAgain);
    await nodeCannotReach();
    await backupsAdvance(disk);
  });

  it('all four services start after a reboot, and the node reaches no later mount', STEP, async () => {
    await north.halt();
    await north.boot();
    await SystemdMachine.connect(north, east);
    await servicesAnswer();
    await nodeCannotReach();
    await serverDatabasesAreCopied();
    await north.asRoot(mountAgain);
    await nodeCannotReach();
    await backupsAdvance(disk);
  });
}

describe("with the manual's backup disk", () => {
  survivesFaultsOf('/mnt/phr/backup', { isHidden: true });
});

it('phr doctor finds earlier units, and its commands renew them', STEP, async () => {
  expect((await unitFindings()).map(({ state }) => state)).toEqual(['ok', 'ok', 'ok']);
  await north.asRoot(`systemctl stop phr-node phr-backup phr-fhir phr-gateway
    umount /mnt/phr/backup && mkdir /backup
    sed -i 's,/mnt/phr/backup,/backup,; /^X-Revision/d' /etc/fstab /etc/systemd/system/phr-*.service /var/lib/phr-*/options.json
    mount /backup`);
  const findings = await unitFindings();
  expect(findings.map(({ state }) => state)).toEqual(['warning', 'warning', 'warning']);
  for (const { mend } of findings)
    for (const [, user, command] of mend!.matchAll(/\bas ([\w-]+), run "([^"]+)"/gi))
      await north.asOperator(`sudo -u ${user} sh -c '${command}'`);
  expect((await unitFindings()).map(({ state }) => state)).toEqual(['ok', 'ok', 'ok']);
  await servicesAnswer();
  await backupsAdvance('/backup');
});

describe('with a backup disk elsewhere', () => {
  survivesFaultsOf('/backup', { isHidden: false });
});

it(
  'her doctor answers a request for access, with the patient’s request to erase her account',
  STEP,
  async () => {
    const [administrator] = await administratorsAt(north);
    await administrator!.care.assign(maria.keys.id, bob.keys.id);
    await maria.care.acceptAssignment(bob.keys.id);
    const patient = toHex(maria.keys.id);
    const [commands] = blocksOf(sectionOf('DATA-PROTECTION.md', 'Answer a request for access'), 'sh access');
    await east.asOperator(`echo '${bob.account.recoveryCode()}' > code
    phr keys --recovery-code-file code --passphrase-file passphrase --out bob.keystore --public bob.json`);
    const answer = (): Promise<string> =>
      east.asOperator(`rm -f ${patient}.*
      export PHR_NODE_URL=http://127.0.0.1:7401 PHR_GENESIS=genesis.cbor PHR_KEYSTORE=bob.keystore PHR_PASSPHRASE_FILE=passphrase
      ${commands!.replaceAll('PATIENT', patient).replace(/^phr export.*/m, '$& 2> refusal || true')}`);
    await answer();
    expect(String(east.read(`${OPERATOR_HOME}/${patient}.tar`))).toContain('Penicillin');
    expect(String(east.read(`${OPERATOR_HOME}/${patient}.csv`))).toContain(toHex(bob.keys.id));
    await maria.erasure.request(maria.keys.id, 'person');
    await vi.waitFor(async () => {
      await answer();
      expect(String(east.read(`${OPERATOR_HOME}/${patient}.csv`))).toContain('erasure.request');
    }, WAIT);
  },
);

it('a member that ends the pilot keeps no file or process of its node', STEP, async () => {
  await follow(east, sectionOf('DATA-PROTECTION.md', 'End a pilot'), 'destruction');
  const left = 'find /etc /mnt /srv /tmp /var -user phr -type f; pgrep -u phr || true';
  expect(await east.asRoot(left)).toBe('');
});
