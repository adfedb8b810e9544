import { existsSync, statSync } from 'node:fs';
import {
  EXIT,
  jsonLine,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { admitGateway, inviteGateway, MONTHS_DEFAULT } from './gateway-invite.ts';
import {
  atOtherNode,
  gatewayStore,
  loadGateway,
  PORT_DEFAULT,
  runGateway,
  serveApps,
} from './gateway-run.ts';
import { requireUnusedPath } from '../files/atomic-write.ts';
import { readSmallTextFile, writeNewPrivateFile } from '../files/small-file.ts';
import { MEMBERS_OPTION, PASSPHRASE_FILE_OPTION, PERSON_OPTIONS } from '../connect.ts';
import { LOCAL_CODES_OPTION } from '../local-codes.ts';
import { loadNativeBackend } from '../native-backend.ts';
import { PATIENT_OPTION } from '../filter-options.ts';
import { OPTIONS_FILE_OPTION } from '../options-file.ts';
import { requireServerUser } from '../servers/layout.ts';
import { METRICS_OPTIONS } from '../servers/monitoring.ts';
import { asServer } from '../servers/node-wait.ts';
import { SERVER_BACKUP_OPTION } from '../servers/server-backup.ts';

const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;

/** The name of an enrolment; undefined when none was given. */
function enrolmentOption({ options }: CommandArgs): string | undefined {
  const name = options.text('enrolment');
  if (name !== undefined && !NAME.test(name))
    throw new UsageError('--enrolment takes lowercase letters, digits and -');
  return name;
}

async function enrol(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { enrolGateway, DEFAULT_ENROLMENT, listEnrolments } = await loadGateway();
  const directory = options.requiredPath('data');
  const isFirst = !existsSync(directory) || listEnrolments(directory).length === 0;
  const name = enrolmentOption(args);
  const answerFile = options.requiredPath('answer');
  // Check the path first: an enrolment whose answer cannot be saved can never be admitted, and would block
  // its name.
  requireUnusedPath(answerFile);
  const answer = await enrolGateway({
    ...(await gatewayStore(args, isFirst)),
    ...(name === undefined ? {} : { name }),
    backend: await loadNativeBackend(),
    code: readSmallTextFile(options.requiredPath('code')),
    nowMs: Date.now(),
  });
  writeNewPrivateFile(answerFile, `${answer}\n`);
  io.out(
    `enrolled here as ${name ?? DEFAULT_ENROLMENT}; give the answer to the patient’s client\na running gateway picks up the enrolment automatically\n`,
  );
  return EXIT.ok;
}

async function list({ options, io }: CommandArgs): Promise<ExitCode> {
  const { listEnrolments } = await loadGateway();
  const directory = options.requiredPath('data');
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError('--data is not a gateway directory');
  const enrolments = listEnrolments(directory);
  if (enrolments.length === 0) io.out('nobody is enrolled here\n');
  const width = Math.max(0, ...enrolments.map(({ name }) => name.length));
  for (const { name, patient, nodeUrl, isWithdrawn } of enrolments) {
    const facts = patient === null ? 'damaged' : `patient ${patient.slice(0, 16)}  ${nodeUrl}`;
    io.out(
      `${name.padEnd(width)}  ${facts}${isWithdrawn ? '  withdrawn, with readings still to send' : ''}\n`,
    );
  }
  return enrolments.some(({ patient }) => patient === null) ? EXIT.degraded : EXIT.ok;
}

/** Opens the secrets of an enrolment's sources, taking past withdrawals into account. */
async function openSecrets(args: CommandArgs) {
  const { sourceAddress, openGatewayEnrolment, SourceEpochs, SourceIndex, SourceSecrets } =
    await loadGateway();
  const name = enrolmentOption(args);
  const home = await openGatewayEnrolment({
    ...(await gatewayStore(args)),
    ...(name === undefined ? {} : { name }),
    backend: await loadNativeBackend(),
  });
  const epochs = new SourceEpochs(home.directory, home.keys.root);
  const secrets = new SourceSecrets(home.keys.root, (source) => epochs.epochOf(source));
  const index = new SourceIndex(home.directory, home.keys.root, secrets);
  return { epochs, secrets, index, address: (source: string) => sourceAddress(home.name, source) };
}

function sourceName({ options }: CommandArgs): string {
  const name = options.requiredText('name');
  if (!NAME.test(name)) throw new UsageError('--name takes lowercase letters, digits and -');
  return name;
}

async function source(args: CommandArgs): Promise<ExitCode> {
  const name = sourceName(args);
  const { readingsTopic, authenticateMqttMessage } = await loadGateway();
  const { secrets, index, address } = await openSecrets(args);
  try {
    index.add(name);
  } catch {
    args.io.err(
      'Warning: --data cannot be written, so this secret works only with the "phr-source" header or MQTT.\n',
    );
  }
  const [secret, topic] = [secrets.secretOf(name), readingsTopic(address(name))];
  // The example has no readings, so sending it while testing a device's code writes nothing.
  const example = Buffer.from(
    authenticateMqttMessage(secret, topic, Buffer.from('{"readings":[]}')),
  ).toString();
  const line = { source: address(name), secret, topic, example };
  args.io.out(jsonLine(line));
  return EXIT.ok;
}

/** Withdraws a source's secret if --name is given, and otherwise a whole enrolment. */
async function withdraw(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const enrolment = enrolmentOption(args);
  if (options.text('name') === undefined) {
    if (enrolment === undefined)
      throw new UsageError('give --name <source> or --enrolment <name> to choose what to withdraw');
    return await withdrawWhole(args, enrolment);
  }
  const name = sourceName(args);
  const { epochs, index, address } = await openSecrets(args);
  if (!index.has(name))
    io.err(
      `Warning: this gateway has no record of a current secret for ${address(name)}. Check --name and --enrolment: if either is wrong, the device can still send.\n`,
    );
  epochs.withdraw(name);
  io.out(`the secret of ${address(name)} is revoked; "phr gateway source" prints its new one\n`);
  return EXIT.ok;
}

async function withdrawWhole({ options, io }: CommandArgs, enrolment: string): Promise<ExitCode> {
  const { withdrawEnrolment } = await loadGateway();
  const isGivenUp = options.flag('give-up');
  const directory = options.requiredPath('data');
  requireServerUser({ kind: 'gateway', options });
  const result = withdrawEnrolment(directory, enrolment, isGivenUp ? 'give-up' : 'send-first');
  io.out(`${enrolment} is withdrawn: no more readings are accepted for it\n`);
  if (result.kind === 'running')
    io.out(
      isGivenUp
        ? 'the running gateway destroys its keys, and logs how many readings were lost\n'
        : 'the running gateway sends its queued readings, then destroys the keys and logs the result\n',
    );
  else if (result.kind === 'waits')
    io.out(
      `${countOf(result.readings)} not sent yet: start the gateway; it sends them, then destroys the keys\nwith --give-up they are lost, and the keys are destroyed now\n`,
    );
  else if (result.givenUp === 0) io.out('everything was sent; its keys are destroyed\n');
  else io.out(`its keys are destroyed; ${countOf(result.givenUp)} not sent and are lost\n`);
  return EXIT.ok;
}

const countOf = (readings: number): string =>
  readings === 1 ? '1 reading was' : `${readings} readings were`;

async function simulate(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { runGatewayLoad } = await loadGateway();
  const { secrets, address } = await openSecrets(args);
  const port = options.integer('port', { min: 1, max: 65_535 }) ?? PORT_DEFAULT;
  const report = await runGatewayLoad({
    url: `http://127.0.0.1:${port}`,
    secretOf: (name) => secrets.secretOf(name),
    addressOf: address,
    wearables: options.integer('wearables', { min: 1, max: 1_000 }) ?? 1,
    hz: options.integer('hz', { min: 1, max: 100 }) ?? 1,
    seconds: options.integer('seconds', { min: 1, max: 86_400 }) ?? 60,
    seed: options.integer('seed', { min: 0, max: 999_999_999 }) ?? 1,
    startMs: Date.now(),
    signal: io.signal,
  });
  io.out(jsonLine(report));
  return report.accepted === report.sent ? EXIT.ok : EXIT.degraded;
}

const DATA_OPTION = { '--data <directory>': required("the gateway's directory") };
const STORE_OPTIONS = { ...DATA_OPTION, '--passphrase-file <file>': PASSPHRASE_FILE_OPTION };
const ENROLMENT_OPTION = {
  '--enrolment <name>':
    'which patient of a gateway that serves several, such as bed-12; the unnamed enrolment is called "default"',
};
const PORT_OPTION = { '--port <n>': `the gateway's HTTP port on 127.0.0.1 (default: ${PORT_DEFAULT})` };
const WRITING_OPTIONS = {
  '--segment-seconds <n>': 'length of a batch while someone is viewing the patient (default: 120)',
  '--quiet-minutes <n>': 'length of a batch while nobody is viewing the patient (default: 360)',
  ...LOCAL_CODES_OPTION,
};

const OTHER_NODE_OPTION = {
  '--other-node <url>': "another member's node, to which the existing enrolments write while yours is down",
};

export const gatewayServeCommand: Command = {
  name: 'serve',
  summary: "run an institution's gateway, to which patients connect phone apps on the pages",
  description: `
Runs until Ctrl-C, under a staff account that is in no team and that the node's setting gatewayAccount names. It enrols
apps by itself, and needs a directory of its own. Without --tls-cert it listens only on this machine, for a reverse proxy.`,
  options: {
    ...OPTIONS_FILE_OPTION,
    ...DATA_OPTION,
    '--public-url <url>': required('the https:// address at which phones reach the gateway'),
    '--host <address>': 'the address to listen on (default: 127.0.0.1)',
    '--port <n>': `the port to listen on (default: ${PORT_DEFAULT})`,
    '--tls-cert <file>': 'PEM certificate with its chain; a renewal is picked up within a minute',
    '--tls-key <file>': 'PEM key of that certificate',
    ...SERVER_BACKUP_OPTION,
    ...METRICS_OPTIONS,
    ...WRITING_OPTIONS,
    ...PERSON_OPTIONS,
    ...OTHER_NODE_OPTION,
  },
  isService: true,
  run: (args) => asServer('gateway', serveApps)(atOtherNode(args)),
};

export const gatewayCommand: Command = {
  name: 'gateway',
  summary: 'run a gateway that encrypts and stores device readings',
  description: `
A gateway receives readings from wearables, encrypts them and adds them to a patient's record. It can write, but it cannot
read or search. To enrol it, the patient runs "invite", the gateway's operator runs "enrol", and the patient runs "admit".
A running gateway picks up new and withdrawn enrolments within seconds.`,
  subcommands: [
    {
      name: 'invite',
      summary: 'step 1, as the patient, their guardian or their doctor: create a one-time code',
      options: { '--code <file>': required('where to write the code'), ...PATIENT_OPTION, ...PERSON_OPTIONS },
      run: inviteGateway,
    },
    {
      name: 'enrol',
      summary: 'step 2, at the gateway: answer the code',
      options: {
        ...STORE_OPTIONS,
        '--code <file>': required('the code from "invite"'),
        '--answer <file>': required('where to write the answer'),
        ...ENROLMENT_OPTION,
      },
      run: enrol,
    },
    {
      name: 'admit',
      summary: 'step 3, as the same person as in step 1: accept the answer',
      options: {
        '--code <file>': required('the code from "invite"; deleted afterwards'),
        '--answer <file>': required('the answer from "enrol"'),
        '--months <n>': `how many months ahead the gateway may write (default: ${MONTHS_DEFAULT})`,
        '--categories <names>':
          'categories that the gateway may write, separated by commas, such as laboratory (default: vital-signs)',
        ...PERSON_OPTIONS,
      },
      run: admitGateway,
    },
    {
      name: 'run',
      summary: 'run the gateway',
      description: `
Receives readings until Ctrl-C, and logs JSON lines. Unusual values are stored at once; others are batched.

Over HTTP, devices POST to /v1/readings with the headers "phr-source" and "authorization: Bearer <secret>". Over MQTT, they
publish <code>.<message> on phr/<source>/readings with QoS 1, and keep their readings until the gateway answers on
phr/<source>/answers. docs/DEVICES.md describes both.`,
      options: {
        ...STORE_OPTIONS,
        ...PORT_OPTION,
        '--mqtt <url>': 'an MQTT broker: mqtts://, or one on this machine',
        '--mqtt-password-file <file>': 'a file whose first line is the password of the user in --mqtt',
        ...WRITING_OPTIONS,
        '--members <fingerprint>': MEMBERS_OPTION,
        ...OTHER_NODE_OPTION,
        ...METRICS_OPTIONS,
      },
      isService: true,
      run: runGateway,
    },
    gatewayServeCommand,
    { name: 'list', summary: 'list the enrolments', options: DATA_OPTION, run: list },
    {
      name: 'source',
      summary: "print a device's address, secret and MQTT topic",
      description: `
Prints a source's address, secret, MQTT topic and an example message without readings, as one line of JSON. In a named
enrolment, the address is <enrolment>/<source>.`,
      options: { ...STORE_OPTIONS, '--name <source>': required('name of the device'), ...ENROLMENT_OPTION },
      run: source,
    },
    {
      name: 'withdraw',
      summary: "revoke a device's secret, or end an enrolment",
      description: `
With --name, revokes the secret of that source from its next message on. With only --enrolment, ends the enrolment: the
gateway sends the readings that it has, then destroys the keys. Ending an enrolment needs no passphrase.`,
      options: {
        ...STORE_OPTIONS,
        '--name <source>': 'name of the device',
        ...ENROLMENT_OPTION,
        '--give-up': 'destroy the keys at once; unsent readings are lost',
      },
      run: withdraw,
    },
    {
      name: 'simulate',
      summary: 'send simulated readings to a running gateway',
      options: {
        ...STORE_OPTIONS,
        ...PORT_OPTION,
        ...ENROLMENT_OPTION,
        '--wearables <n>': 'number of devices (default: 1)',
        '--hz <n>': 'readings per second (default: 1)',
        '--seconds <n>': 'how long to run (default: 60)',
        '--seed <n>': 'seed for the values (default: 1)',
      },
      run: simulate,
    },
  ],
};
