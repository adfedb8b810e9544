import { UsageError, type CliIo } from '#cli';
import { DevnetError } from '../devnet-error.ts';
import { DEVNET_COMMAND } from '../entry-points.ts';
import { requireDevnetState, writeDevnetState } from '../state-file.ts';
import { ledgerRefusalOf } from '#client/sdk';
import { openAccounts } from './accounts.ts';
import { ScenarioCast } from './cast.ts';
import { clinicAdministrators } from './clinic-people.ts';
import { planClinic, requireClinicHomes } from './clinic-plan.ts';
import { playClinic, type ClinicSizeOptions } from './play-clinic.ts';
import { resumeDevices } from './resume-devices.ts';
import { SCENARIOS, type DevnetPlan, type Scenario } from '../plan.ts';

/** @throws UsageError for an unknown name */
export function scenarioNamed(name: string | undefined): Scenario {
  const found = SCENARIOS.find((scenario) => scenario === (name ?? 'empty'));
  if (found === undefined) throw new UsageError(`--scenario takes ${SCENARIOS.join(' or ')}`);
  return found;
}

/** The empty scenario, in which only the genesis administrators can sign in. */
async function playEmpty(
  dataDir: string,
  plan: DevnetPlan,
  io: Pick<CliIo, 'out' | 'signal'>,
): Promise<void> {
  const cast = new ScenarioCast(dataDir, plan);
  const administrators = clinicAdministrators(plan.nodes);
  await Promise.all(administrators.map(({ account, home }) => cast.begin(account, home)));
  await openAccounts(cast, administrators, io.signal);
  io.out(`  ${administrators.length} administrators can sign in with name and passphrase\n`);
}

/**
 * Call before starting anything.
 * @throws DevnetError `wrong-plan` if the network is too small for the scenario
 */
export function requireHomes(scenario: Scenario, plan: DevnetPlan): void {
  if (scenario === 'clinic') requireClinicHomes(plan);
}

/**
 * Plays a scenario on a network that is ready. A devnet that already has it only gets new readings.
 *
 * @throws DevnetError `scenario-failed` if the network refuses a step; earlier steps are not undone
 */
export async function playScenario(
  scenario: Scenario,
  init: {
    dataDir: string;
    plan: DevnetPlan;
    io: Pick<CliIo, 'out' | 'signal'>;
    nowMs: number;
  } & ClinicSizeOptions,
): Promise<void> {
  const { dataDir, plan, io, nowMs } = init;
  const played = requireDevnetState(dataDir).scenario;
  if (played === 'clinic') return await resumeDevices(init);
  if (played === scenario) return;
  io.out(`scenario ${scenario}:\n`);
  const begun = performance.now();
  try {
    if (scenario === 'clinic') await playClinic(dataDir, plan, planClinic(plan, nowMs), io, init);
    else await playEmpty(dataDir, plan, io);
  } catch (cause) {
    if (io.signal.aborted) {
      io.out(
        `The set-up did not finish. Start it again with --fresh, as in: ${DEVNET_COMMAND} up --scenario ${scenario} --fresh --data "${dataDir}"\n`,
      );
      throw cause;
    }
    const what = ledgerRefusalOf(cause) ?? (cause instanceof Error ? cause.message : 'an unknown failure');
    throw new DevnetError(
      'scenario-failed',
      [`the scenario ${scenario} did not finish: ${what}`, 'start again with --fresh'],
      { cause },
    );
  }
  writeDevnetState(dataDir, { ...requireDevnetState(dataDir), scenario });
  io.out(`set up in ${((performance.now() - begun) / 1000).toFixed(0)} s\n`);
}
