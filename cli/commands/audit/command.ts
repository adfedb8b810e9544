import { resolve } from 'node:path';
import { toHex } from '#crypto';
import {
  AUDIT_FILE_BYTES_MAX,
  ClientError,
  emergencyFacts,
  readProofFile,
  verifyEmergencyReceipt,
  verifyFalseConversion,
  verifyReceipt,
  verifyTwoCertificates,
} from '#client/sdk';
import { compareAudit, exportAudit } from './export.ts';
import { AUDIT_FORMATS, countAudit, openFileSource, type AuditFile } from './render.ts';
import { saveAudit } from './save.ts';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  required,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { readGenesisFile } from '../../membership/genesis-file.ts';
import { GENESIS_OPTION, PERSON_OPTIONS } from '../../connect.ts';
import { withProgress, type ProgressContext } from '../../terminal/progress.ts';
import { PATIENT_OPTION } from '../../filter-options.ts';
import { loadNativeBackend } from '../../native-backend.ts';

const OFFLINE_OPTIONS = { '--genesis <file>': { ...GENESIS_OPTION, required: true } } as const;
const TABLE_OPTIONS = {
  ...OFFLINE_OPTIONS,
  '--format <name>': {
    description: 'ndjson by default; fhir is a Bundle of AuditEvent (IHE BALP) and Consent',
    choices: AUDIT_FORMATS,
  },
  '--from <height>': 'first block',
  '--to <height>': 'last block',
};
const AUDIT_ARGUMENT = { '<audit>': 'a file from "phr audit save"' };

export const auditCommand: Command = {
  name: 'audit',
  summary: 'save, verify and export audit logs, receipts and evidence',
  description: `
Only "save" needs a node. The other commands work offline and check everything against the genesis file. An audit file can
be of any size.`,
  subcommands: [
    {
      name: 'save',
      summary: "download a patient's audit log with its proofs",
      description:
        "Downloads a patient's audit log with its proofs. If it is interrupted, run the same command within a day to resume it.",
      options: {
        '--out <file>': required('where to write the audit; never overwritten'),
        ...PATIENT_OPTION,
        ...PERSON_OPTIONS,
      },
      run: saveAudit,
    },
    {
      name: 'verify',
      summary: 'show what a receipt, audit or evidence file proves',
      description: `
A receipt proves one delegated access or one emergency access, and what each institution did for it. An audit proves every
entry about a patient up to a block. Evidence proves that a proxy signed a false conversion, or that two blocks were
certified at the same height. The exit code is 1 if a file fails verification.`,
      arguments: { '<files...>': 'receipts, audits or evidence' },
      options: { ...OFFLINE_OPTIONS, ...JSON_OPTION },
      run: verifyFiles,
    },
    {
      name: 'export',
      summary: 'verify an audit and write its entries as a table',
      arguments: AUDIT_ARGUMENT,
      options: {
        ...TABLE_OPTIONS,
        '--out <file>': 'where to write the table; never overwritten (default: standard output)',
      },
      run: (args) => withAuditFile(args, (file) => exportAudit(file, args)),
    },
    {
      name: 'compare',
      summary: 'check that an exported table matches an audit',
      description:
        'Checks that an exported table is exactly what the audit proves for this format and range. The exit code is 1 if it is not.',
      arguments: { ...AUDIT_ARGUMENT, '<table>': 'a file from "phr audit export"' },
      options: TABLE_OPTIONS,
      run: (args) => withAuditFile(args, (file) => compareAudit(file, args.positionals[1] ?? '', args)),
    },
  ],
};

async function loadVerifier({ options }: CommandArgs): Promise<Omit<AuditFile, 'source'>> {
  const genesis = readGenesisFile(options.requiredPath('genesis'));
  return { genesis, backend: await loadNativeBackend() };
}

async function withAuditFile(
  args: CommandArgs,
  work: (file: AuditFile) => Promise<ExitCode>,
): Promise<ExitCode> {
  const verifier = await loadVerifier(args);
  using source = openFileSource(resolve(args.io.cwd, args.positionals[0] ?? ''));
  return await work({ ...verifier, source });
}

type VerifiedFile = Readonly<Record<string, string | number | readonly string[]>>;

async function verifyFiles(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals: files, io } = args;
  const { backend, genesis } = await loadVerifier(args);
  let exit: ExitCode = EXIT.ok;
  for (const name of files) {
    try {
      using source = openFileSource(resolve(io.cwd, name));
      const proven = await withProgress(io, options.flag('json'), (work) =>
        verifyEvidenceFile({ backend, genesis, source }, work),
      );
      if (options.flag('json')) io.out(jsonLine({ file: name, ok: true, ...proven }));
      else io.out(`${name}: verified\n${resultRows(proven)}`);
    } catch (error) {
      if (!(error instanceof ClientError || isFileError(error))) throw error;
      exit = EXIT.error;
      const { code, message } = error;
      if (options.flag('json')) io.out(jsonLine({ file: name, ok: false, code, reason: message }));
      else io.err(`${name}: verification failed (${message})\n`);
    }
  }
  return exit;
}

const isFileError = (error: unknown): error is NodeJS.ErrnoException =>
  error instanceof Error && 'syscall' in error;

/** Verifies an audit or a proof file. @throws ClientError */
async function verifyEvidenceFile(given: AuditFile, work: ProgressContext): Promise<VerifiedFile> {
  const { backend, genesis, source } = given;
  // A proof file is JSON and begins with a brace; an audit is a CBOR map and never does.
  if (source.read(0, 1)[0] !== 0x7b) {
    const { patient, height, timeMs, total } = await countAudit(given, {}, work);
    const time = new Date(timeMs).toISOString();
    return { format: 'phr-mesh-audit', patient: toHex(patient), height, time, lines: total };
  }
  if (source.size > AUDIT_FILE_BYTES_MAX)
    throw new ClientError('input-invalid', { what: 'a file that is too large' });
  const file = source.read(0, source.size);
  const { format } = readProofFile(file);
  switch (format) {
    case 'phr-mesh-receipt': {
      const { access, height, timeMs, patient, delegate, grant, records, proxies, proxyNames } =
        verifyReceipt(backend, genesis, file);
      return {
        format,
        access: toHex(access),
        height,
        time: new Date(timeMs).toISOString(),
        patient: toHex(patient),
        delegate: toHex(delegate),
        grant: toHex(grant),
        records: records.map(toHex),
        proxies: proxies.map(toHex),
        institutions: proxyNames,
      };
    }
    case 'phr-mesh-emergency-receipt': {
      const receipt = verifyEmergencyReceipt(backend, genesis, file);
      return { format, ...emergencyFacts(receipt), nodes: receipt.nodes.map(toHex) };
    }
    case 'phr-mesh-false-conversion': {
      const { node, nodeName, access, item, height } = verifyFalseConversion(backend, genesis, file);
      return { format, node: toHex(node), institution: nodeName, access: toHex(access), item, height };
    }
    case 'phr-mesh-two-certificates': {
      const proven = verifyTwoCertificates(backend, genesis, file);
      return {
        format,
        height: proven.height,
        blocks: proven.blocks.map(toHex),
        signedBoth: proven.signedBoth.map(toHex),
        institutions: proven.signedBothNames,
      };
    }
  }
}

function resultRows(proven: VerifiedFile): string {
  const rows = Object.entries(proven).flatMap(([label, value]) =>
    [value].flat().map((one, i) => `  ${(i === 0 ? label : '').padEnd(10)} ${one}\n`),
  );
  return rows.join('');
}
