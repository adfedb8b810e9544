/** A ward on a temporary devnet. It uses only a built package's program and SDK, so any release can run it. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type * as Sdk from 'phr-mesh';
import type * as Native from 'phr-mesh/native';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { syntheaChart, type WardPatient } from './workload.ts';

export interface Ward {
  /** Path of the package's `phr`. */
  readonly program: string;
  readonly devnet: string;
  readonly home: string;
  /** The options by which `phr` signs in. */
  accountOptions(role: Role): string[];
  /** Signs in on a new device. */
  signIn(role: Role): Promise<Sdk.PhrClient>;
  /** Enrols a group of patients, each with a Synthea chart of some years. A kept ward returns its earlier ones. */
  patients(group: string, count: number, years: number): Promise<WardPatient[]>;
}

type Role = 'doctor' | 'staff';

export async function openWard(
  cleanup: AsyncDisposableStack,
  { root, folder, nodes }: { root: string; folder: string; nodes: number },
): Promise<Ward> {
  const [program, devnet, home] = [join(root, 'lib/node/phr.cjs'), join(folder, 'net'), join(folder, 'ward')];
  const load = (file: string): Promise<unknown> => import(pathToFileURL(join(root, 'lib', file)).href);
  const sdk = (await load('client/index.js')) as typeof Sdk;
  const backend = await ((await load('crypto/native.js')) as typeof Native).createNativeBackend();
  const command = async (...words: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [program, 'devnet', ...words, '--data', devnet])).stdout;
  const size = existsSync(devnet) ? [] : ['--nodes', nodes, '--port', await findFreeBasePort(nodes, 28_600)];
  cleanup.defer(async () => void (await command('down')));
  await command('up', '--detach', ...size.map(String));
  const env = await command('env');
  const valueOf = (name: string): string => new RegExp(`${name}='?([^'\\n]*)`).exec(env)![1]!;
  const network = { node: valueOf('PHR_NORTH_API'), genesis: readFileSync(valueOf('PHR_GENESIS')), backend };
  const signIn = (role: Role): Promise<Sdk.PhrClient> =>
    sdk.connect({
      ...network,
      unlock: { kind: 'recovery-code', code: readFileSync(join(home, role), 'utf8') },
    });

  async function hireTeam(): Promise<string> {
    const accounts = JSON.parse(await command('accounts', '--json')) as {
      name: string;
      passphrase: string;
    }[];
    const [first, second] = (await Promise.all(
      accounts
        .filter(({ name }) => /^north-admin-[12]$/.test(name))
        .map(({ name, passphrase }) =>
          sdk.connect({ ...network, unlock: { kind: 'passphrase', name, passphrase } }),
        ),
    )) as [Sdk.PhrClient, Sdk.PhrClient];
    const hire = async (role: Role): Promise<Sdk.PhrClient> => {
      const profile = { given: 'Ward', family: role };
      const { client, recoveryCode } = await sdk.createAccount({ ...network, role, profile });
      for (const { people } of [first, second]) await people.approve(client.keys.id);
      writeFileSync(join(home, role), recoveryCode, { mode: 0o600 });
      return client;
    };
    const [doctor, staff] = [await hire('doctor'), await hire('staff')];
    const { team } = await first.teams.propose({ name: 'Ward', leads: [doctor.keys.id] });
    for (const act of await second.teams.pending(second.nodeId)) await second.teams.approve(act);
    await doctor.teams.addMembers(team, [staff.keys.id], { job: 'program' });
    return sdk.toHex(team);
  }

  async function kept<T>(name: string, make: () => Promise<T>): Promise<T> {
    const file = join(home, `${name}.json`);
    if (!existsSync(file)) writeFileSync(file, JSON.stringify(await make()));
    return JSON.parse(readFileSync(file, 'utf8')) as T;
  }

  mkdirSync(home, { recursive: true });
  const team = sdk.fromHex(await kept('team', hireTeam));

  async function enrol(group: string, i: number, years: number): Promise<WardPatient> {
    const doctor = await signIn('doctor');
    const letters = String.fromCodePoint(97 + (i % 26), 97 + Math.floor(i / 26));
    const profile = {
      given: `Ida${letters}`,
      family: `Berg${letters}${group}`,
      birthDate: `${1930 + i}-03-14`,
    };
    const { patient } = await doctor.cards.enrol({ profile, team, emergency: false });
    const person = { ...profile, id: sdk.toHex(patient), number: `${group}${1000 + i}` };
    if (years > 0)
      await doctor.chart({ patient }).import(new File([syntheaChart(person, years)], 'chart.json'));
    return person;
  }

  return {
    program,
    devnet,
    home,
    signIn,
    accountOptions: (role) =>
      [
        ['--node', network.node],
        ['--genesis', valueOf('PHR_GENESIS')],
        ['--recovery-code-file', join(home, role)],
      ].flat(),
    async patients(group, count, years) {
      const all: WardPatient[] = [];
      for (let i = 0; i < count; i += 1) all.push(await kept(`${group}-${i}`, () => enrol(group, i, years)));
      return all;
    },
  };
}
