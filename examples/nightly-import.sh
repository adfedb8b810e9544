#!/bin/sh
# A hospital's nightly import. Its system leaves files (FHIR, CDA, tables) in one folder per patient, named after
# the patient's account number. The options must sign in as a doctor in charge of these patients.
#
# In cron: 15 2 * * * nightly-import.sh /var/spool/phr --node https://phr.hospital.example --genesis genesis.cbor \
#                     --keystore dr-keller.keystore --passphrase-file passphrase
#
# Existing records are not stored twice and interrupted imports resume, so the files can stay where they are.
# A file with open questions is named on standard error, the others are imported, and the script fails. Import that file
# once by hand: the answers are remembered. A file about somebody else is named and left out too. If it does belong in
# the record, import it by hand with --about, and take it out of the folder.
folder=$1
shift
failed=0
for patient in "$folder"/*/; do
  phr import "$@" --json --patient "$(basename "$patient")" "$patient" || failed=1
done
exit "$failed"
