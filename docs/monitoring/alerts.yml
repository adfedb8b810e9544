# Prometheus alert rules for a node of PHR Mesh. Each says what it means and what to do.
groups:
  - name: phr-mesh
    rules:
      - alert: PhrNodeDown
        expr: up{job="phr"} == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The node does not answer. The other institutions go on; people of this one cannot sign in.
          action: Look at the service and its last log lines, then start it again. Nothing that was confirmed is lost.
      - alert: PhrPagesUnreachable
        # An overloaded proxy lets some requests through, which must not end the alert.
        expr: avg_over_time(phr_pages_reachable[2m]) < 0.75
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The node runs, but its public address does not lead to the pages.
          action: Run phr status, which names the cause. Check the certificate, the name, and the proxy if you use one.
      - alert: PhrStandInNotReady
        expr: phr_stand_in_ready == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The stand-in is not ready, so staff may be unable to sign in if this node fails.
          action: Run phr doctor, which names the cause.
      - alert: PhrSettingUnusable
        expr: phr_setting_unusable == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The file or port of {{ $labels.setting }} cannot be used. That part fails now, or at the next start.
          action: For a node, run phr status; for a server, open /readyz on its metrics port. Both name the cause, and recover without a restart.
      - alert: PhrForked
        expr: phr_forked == 1
        labels: { severity: page }
        annotations:
          summary: Two certified blocks of one height exist. More institutions than the network tolerates signed both.
          action: Call the other institutions at once, and follow "A fork" in RECOVERY.md.
      - alert: PhrRecordsLost
        expr: phr_records_lost > 0
        labels: { severity: page }
        annotations:
          summary: Records that no institution has any more.
          action: Find out whose disk held them last, and restore that disk or its backup before anything else.
      - alert: PhrNotWorking
        expr: (phr_working == 0 and phr_syncing == 0) or phr_members_voting < phr_quorum
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Too few members vote, or no blocks arrive. Nothing new is confirmed, and shared records do not open.
          action: Run phr status. It names the silent members and says what to do.
      - alert: PhrCannotSave
        expr: phr_ready == 0 and phr_working == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Blocks arrive, but records cannot be saved through this node.
          action: Run phr status. It says whether this node's disk or clock is the cause, or names the members that refuse.
      - alert: PhrMemberRefuses
        # The scrape job of release 0.4.0 sets "member" itself, which moves ours to "exported_member".
        expr: label_replace(phr_member_refusing == 1, "member", "$1", "exported_member", "(.+)")
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Member {{ $labels.member }} refuses to store records.
          action: Call its operator. phr status gives the reason.
      - alert: PhrRouteFails
        expr: max_over_time(phr_routes_failing[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: Three requests in a row to one API route ended in an unexpected error.
          action: Look for request-failed in the log, and run phr doctor.
      - alert: PhrRequestsFail
        expr: increase(phr_http_failures_total[10m]) > 10
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: More than ten requests have failed in ten minutes, through no fault of their callers.
          action: Run phr status. The dashboard shows the error codes.
      - alert: PhrUrgentMailUndelivered
        expr: phr_urgent_mails_undelivered > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Urgent e-mail, such as the notice of an urgent value, is not being delivered.
          action: Tell clinicians to watch their alerts on the pages. Check the mail server; the log has its answer under mail-not-sent.
      - alert: PhrUrgentMailBounced
        expr: phr_urgent_mails_bounced > 0
        labels: { severity: ticket }
        annotations:
          summary: The mail server rejected the address of an urgent e-mail, or has refused it for a day.
          action: Find the address in the mail server's log, and ask that person to correct it.
      - alert: PhrMailFails
        expr: phr_mail_working == 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: The mail server cannot be used, so the next urgent alert may not be e-mailed.
          action: Run phr doctor with --mail-to and your address. A new password in mail.passwordFile applies within a minute.
      - alert: PhrStaffSignInFails
        expr: phr_openid_working == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The OpenID provider is failing or rejects this node. Disabling a user there does not lock them out.
          action: Run phr status, which names the cause. A new secret in openid.clientSecretFile applies within two minutes.
      - alert: PhrStaffUnchecked
        expr: phr_openid_unchecked > 0 and phr_openid_working == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The OpenID provider confirms signed-in staff too slowly, so a disabled user is locked out late.
          action: Look for openid-check-failed in the log. Allow one token request a minute for each signed-in user.
      - alert: PhrStaffNotSuspended
        expr: phr_openid_unsuspended_seconds > 24 * 3600
        labels: { severity: ticket }
        annotations:
          summary: The OpenID provider has refused somebody for a day, whose account still has its teams and patients.
          action: Have an administrator open People, then Staff sign-in, and suspend whoever has left. Anybody else only needs to sign in again.
      - alert: PhrClockJumped
        expr: phr_clock_paused == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: This node's clock has jumped, and the node has paused its votes.
          action: Run phr clock. Correct the clock if it is wrong, or confirm it if it is right.
      - alert: PhrBlockFromFuture
        expr: phr_block_ahead_seconds > 60
        labels: { severity: page }
        annotations:
          summary: The newest block is dated in the future. If this node's clock is right, nothing can be saved before that date.
          action: Run phr status, and follow "Wrong clocks" in RECOVERY.md.
      - alert: PhrNoSpareMember
        # A network that needs all its members never has one to spare.
        expr: phr_members_voting == phr_quorum and phr_members > phr_quorum
        for: 10m
        labels: { severity: page }
        annotations:
          summary: One more failure would stop the network.
          action: Postpone maintenance, and call the members that phr status names.
      - alert: PhrMemberSilent
        expr: label_replace(phr_member_voting == 0, "member", "$1", "exported_member", "(.+)")
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Member {{ $labels.member }} is away or casts no votes.
          action: Call its operator.
      - alert: PhrClockWrong
        expr: abs(phr_clock_offset_seconds) > 0.5
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: This node's clock differs from the others by more than half a second, so proposals are refused.
          action: Run phr clock, and turn on NTP with timedatectl set-ntp true. With only one other member, either clock may be wrong, so check both.
      - alert: PhrLedgerDamaged
        expr: phr_damaged_files_unrepaired > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: A file of the ledger is damaged, and the node cannot rebuild it.
          action: Run phr doctor, which names the file and the remedy.
      - alert: PhrDiskDamagesFiles
        expr: phr_damaged_files > 0
        labels: { severity: ticket }
        annotations:
          summary: The node has found damaged files in the last week.
          action: Run phr doctor to see which. Check the disk, and replace it if this happens again.
      - alert: PhrBackupLate
        expr: phr_backup_job_late == 1 or ignoring (backup) phr_backup_late == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ if $labels.backup }}The backup job "{{ $labels.backup }}" has failed or is overdue.{{ else }}There is no recent backup.{{ end }}'
          action: For a node, see that phr backup run is running; phr doctor shows its last error. For a server, open /readyz on its metrics port.
      - alert: PhrBackupOnDataDisk
        expr: phr_backup_on_data_disk == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A backup is on the same file system as the data, and would be lost with it.
          action: Mount another machine's disk for the backups, and list it in /etc/fstab.
      - alert: PhrBackupDamaged
        expr: phr_backup_damaged == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A backup has failed its verification or is gone, and nothing has repaired or replaced it.
          action: Run phr doctor. It names the backup and the remedy. Check the backup disk.
      - alert: PhrLogLinesDropped
        expr: increase(phr_log_lines_dropped_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: A program could not write its log, and has dropped lines. It goes on working.
          action: Check the disk or the program that takes its output. The label program says whose log it is.
      - alert: PhrDataSetAside
        expr: phr_set_aside > 0
        for: 24h
        labels: { severity: ticket }
        annotations:
          summary: Data that a restore or a repair set aside is still on the disk, and may hold erased records.
          action: Run phr doctor. It names the folder and says when to delete it.
      - alert: PhrBackupIncomplete
        expr: phr_backup_missing > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: The last backup lacks records, so it does not suffice alone.
          action: Back up while this node and the other members are running.
      - alert: PhrNotVoting
        expr: phr_voting == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: This node takes no part in decisions.
          action: phr status says why, most often that the release is too old for the rules in force or that the journal was lost.
      - alert: PhrBehind
        expr: phr_height_behind > 20
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: This node has been behind the others for ten minutes.
          action: Check its disk and its connection; it catches up by itself.
      - alert: PhrTooFewCopies
        expr: phr_records_short > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: Some records have had too few copies for an hour.
          action: Find the institution that is away. Copies are made again by themselves when enough others have room.
      - alert: PhrDiskFull
        expr: phr_disk_free_bytes < 2e9
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: Less than 2 GB are free. Below 512 MiB the node takes no more records.
          action: Make room or a larger disk. Never delete files of the node's data folder by hand.
      - alert: PhrDiskSlow
        expr: phr_disk_sync_seconds > 0.5
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The disk takes more than half a second to sync a small write, which slows saving at every member.
          action: Check the disk, and what else is using it.
      - alert: PhrDiskRefusesRecords
        expr: phr_disk_free_bytes < 512 * 1024 * 1024
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The disk is full. Nobody can save records through this node.
          action: Free some space or enlarge the volume. The node goes on without a restart.
      - alert: PhrBucketFails
        expr: phr_bucket_working == 0
        for: 15m
        labels: { severity: page }
        annotations:
          summary: The bucket is not working. Older records are read from other members, and erasures cannot reach it.
          action: Run phr doctor, which names the cause. New packs stay on the local disk meanwhile.
      - alert: PhrErasureLate
        expr: phr_erasure_late == 1
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: Deleted records have been on the disk or in the bucket for more than a day, or an old daily backup cannot be pruned.
          action: Run phr status. Check the free space, the backup disk, and that the bucket allows permanent deletion.
      - alert: PhrArchiveLate
        expr: phr_archive_wait_seconds > 2 * 86400 or phr_archive_copies_bytes > 2 * 2^30
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: Copies have waited for an archive for two days, or fill half of an archive's quota. They exist only on this node and in its backups.
          action: Have phr archive collect run at this node, and see why its timer did not. A stand-in also keeps the copies of its guests.
      - alert: PhrCertificateEnds
        expr: >-
          phr_certificate_end_seconds - time() < 14 * 86400 unless phr_certificate_end_seconds - time() > (phr_certificate_end_seconds - phr_certificate_start_seconds) / 6
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: The certificate for TLS expires soon, and should have been renewed by now. Browsers refuse the pages once it has expired.
          action: See why it was not renewed. The node takes renewed files within a minute; a proxy must be reloaded.
      - alert: PhrRulesTooOld
        expr: phr_rules_in_force > phr_rules_known
        labels: { severity: page }
        annotations:
          summary: The network went on to rules that this release does not know.
          action: Install the newest release and start the node again.
      - alert: PhrSlow
        expr: histogram_quantile(0.95, sum without (route) (rate(phr_http_request_seconds_bucket[10m]))) > 5
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: One answer in twenty takes more than five seconds.
          action: Look at processor and disk of this machine; phr status says whether the network is slow too.
  # For "phr fhir --metrics-port", scraped as the job "phr-fhir". docs/HL7.md explains the terms.
  - name: phr-fhir
    rules:
      - alert: PhrFhirDown
        expr: up{job="phr-fhir"} == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The FHIR server does not answer. No HL7 message is received, and it cannot call the pager.
          action: Read its last log lines and start it again. Have the laboratory phone urgent results until then.
      - alert: PhrFhirWaiting
        expr: phr_fhir_waiting == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The FHIR server is waiting for its node. No HL7 message is received, and it cannot call the pager.
          action: Bring the node back, and the server starts by itself. Have the laboratory phone urgent results until then.
      - alert: PhrFhirNotReady
        expr: phr_fhir_ready == 0 unless phr_fhir_waiting == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The FHIR server cannot reach its node, save HL7 messages or keep up with them.
          action: Open /readyz on its metrics port, which names the problem.
      - alert: PhrFhirSubscriptionFails
        expr: phr_fhir_subscriptions_failing > 0
        for: 15m
        labels: { severity: page }
        annotations:
          summary: A subscription's notifications are not being delivered. Those about a patient who leaves meanwhile are lost.
          action: Read Subscription?status=error, and bring the receiver back. Delete a subscription that is no longer used.
      - alert: PhrFhirSubscriptionGap
        expr: phr_fhir_subscriptions_with_gap > 0
        labels: { severity: ticket }
        annotations:
          summary: Access to a patient ended before her last changes were delivered to a subscriber.
          action: Read Subscription?status=error for the period. Check the copies of the patients who left then, and acknowledge the gap as FHIR.md says.
      - alert: PhrHl7SenderSilent
        # Set the time for each sender, for example with {sender="LAB NORTH"}, if some are quiet at night.
        expr: time() - phr_hl7_last_message_time_seconds > 2 * 3600
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.sender }} has sent nothing for two hours. Its results may be missing from the worklists.'
          action: Check the sender's outbound queue, the connection and the certificates. A retired sender is forgotten after seven days.
      - alert: PhrHl7NoSender
        expr: phr_hl7_queued unless on (instance) phr_hl7_last_message_time_seconds
        for: 2h
        labels: { severity: ticket }
        annotations:
          summary: The HL7 listener has heard from no sender, ever or in the last seven days.
          action: Check the address and port that the senders use, --hl7-allow and the certificates.
      - alert: PhrHl7Refusing
        expr: increase(phr_hl7_messages_total{outcome="refused"}[15m]) > 0
        labels: { severity: page }
        annotations:
          summary: HL7 messages were not saved, because they were too large or the inbox or its disk is full.
          action: Find their senders and control ids under hl7-refused in the log. Make room, then have them sent again.
      - alert: PhrHl7Unreadable
        expr: increase(phr_hl7_messages_total{outcome="unreadable"}[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: HL7 messages were saved but could not be read.
          action: The log names the sender and the field under hl7-refused. Have the sender correct it, or stop sending that type.
      - alert: PhrHl7ConnectionsDropped
        expr: increase(phr_hl7_connections_dropped_total[15m]) > 3
        labels: { severity: ticket }
        annotations:
          summary: 'The HL7 listener keeps cutting connections off ({{ $labels.reason }}).'
          action: See hl7-connection-dropped in the log. Check the sender's address, certificate and MLLP framing.
      - alert: PhrHl7UrgentHeld
        expr: phr_hl7_held_urgent > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: A held HL7 message has an urgent result that is on no worklist.
          action: Run phr hl7 list or open the queue's page, and phone the care team. Then file or discard the message.
      - alert: PhrHl7PagerFails
        expr: phr_hl7_pager_failing == 1
        labels: { severity: page }
        annotations:
          summary: An urgent result is held, and the pager's webhook does not answer.
          action: Run phr hl7 list and phone the care team. Then check --hl7-alert-url and the pager service.
      - alert: PhrHl7Backlog
        expr: phr_hl7_queued_age_seconds > 300 or phr_hl7_held{reason="network"} > 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: HL7 messages are saved, but are not reaching the records.
          action: Run phr status at the node, and look for hl7-failure in the log. They are filed by themselves once the cause is gone.
      - alert: PhrHl7HeldTooLong
        expr: phr_hl7_held_age_seconds > 24 * 3600
        labels: { severity: ticket }
        annotations:
          summary: An HL7 message has waited for staff for more than a day.
          action: Run phr hl7 list or open the queue's page, and file or discard each message.
      - alert: PhrHl7InboxFilling
        expr: phr_hl7_inbox_fill_ratio > 0.5
        for: 10m
        labels: { severity: page }
        annotations:
          summary: The HL7 inbox is more than half full. When it is full, every new message is refused.
          action: See in phr_hl7_held why messages are held, and remove that cause.
      - alert: PhrHl7ParkedEvicted
        expr: increase(phr_hl7_parked_removed_total{reason="evicted"}[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: Parked HL7 messages exceed their quota, so the oldest are deleted early. Patients in care are not affected.
          action: Lower --hl7-park-days, or have senders leave out wards that are not live.
      - alert: PhrHl7ArrivalsFail
        expr: phr_hl7_arrivals_failing == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A desk is not getting its list of arrivals.
          action: Open /readyz on the metrics port. Correct --hl7-ward, or have the team's lead open a team page to renew its key.
      - alert: PhrHl7CertificateEnds
        expr: >-
          phr_hl7_certificate_end_seconds - time() < 14 * 86400 unless phr_hl7_certificate_end_seconds - time() > (phr_hl7_certificate_end_seconds - phr_hl7_certificate_start_seconds) / 6
        labels: { severity: ticket }
        annotations:
          summary: The HL7 listener's certificate expires soon, and should have been renewed by now.
          action: Renew the files of --hl7-tls-cert and --hl7-tls-key. The listener takes them within a minute.
  # For "phr gateway serve --metrics-port", scraped as the job "phr-gateway".
  - name: phr-gateway
    rules:
      - alert: PhrGatewayDown
        expr: up{job="phr-gateway"} == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The gateway does not answer. No reading arrives from an app, so none can raise an alert.
          action: Read its last log lines and start it again.
      - alert: PhrGatewayWaiting
        expr: phr_gateway_waiting == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The gateway is waiting for its node. No reading arrives from an app, so none can raise an alert.
          action: Bring the node back, and the gateway starts by itself.
      - alert: PhrGatewayNotReady
        expr: phr_gateway_ready == 0 unless phr_gateway_waiting == 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The gateway cannot reach its node or save readings.
          action: Open /readyz on its metrics port, which names the problem.
      - alert: PhrGatewayAppsFail
        expr: phr_gateway_enrolments_failing > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: The readings of some apps are not reaching the records.
          action: Look for failure and left-out in the gateway's log.
      - alert: PhrGatewayCertificateEnds
        expr: >-
          phr_gateway_certificate_end_seconds - time() < 14 * 86400 unless phr_gateway_certificate_end_seconds - time() > (phr_gateway_certificate_end_seconds - phr_gateway_certificate_start_seconds) / 6
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: The gateway's certificate expires soon, and should have been renewed by now.
          action: Renew the files of --tls-cert and --tls-key. The gateway takes them within a minute.
