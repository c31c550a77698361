# Prometheus rules for comanda, to begin with. They expect a scrape job with the name comanda.
groups:
  - name: comanda
    rules:
      - alert: ComandaNeedsAPerson
        expr: sum by (instance, target) (comanda_outbox_tickets{state=~"review|dead"} or -comanda_steps_rejected) > 0
      # Rejections or rollbacks have suddenly risen, or an effect has had three rejections and no success at its address.
      # A steady share of declined cards is no spike.
      - alert: ComandaFailureSpike
        expr: comanda_failure_spike == 1
      # A run that was rolled back has ended, and needs nobody.
      - alert: ComandaRunNeedsAPerson
        expr: comanda_runs_waiting > 0
      - alert: ComandaStalled
        expr: |
          comanda_outbox_oldest_pending_seconds > 600
            and on (instance) comanda_relay_paused == 0
            unless on (instance, target) comanda_target_state{state="paused"} == 1
        for: 5m
      # A pause that no person ordered: the target refuses the credential or the address. A stray refusal ends sooner.
      - alert: ComandaTargetRefuses
        expr: comanda_target_refuses == 1
        for: 5m
      - alert: ComandaFileUnconfirmed
        expr: comanda_file_unconfirmed == 1
      - alert: ComandaAwaitsCatchUp
        expr: comanda_catch_up_seconds < 6 * 3600
      - alert: ComandaCannotWrite
        expr: up{job="comanda"} == 0 or comanda_file_readable == 0 or comanda_last_commit_failed == 1 or comanda_writer_busy_seconds > 10
        for: 1m
      - alert: ComandaDiskNearlyFull
        expr: comanda_disk_free_bytes / comanda_disk_size_bytes < 0.05
        for: 10m
      # An idle shop makes no new backup. Remove this rule if only Litestream or a plain `comanda backup` saves the file,
      # since the server does not see those.
      - alert: ComandaBackupIsOld
        expr: comanda_backup_age_seconds > 2 * 86400 unless comanda_backup_current == 1
        for: 1h
      # The file of --app-db can't be read or waits for a choice, so its rows, timeouts and new steps wait.
      - alert: ComandaCannotReadTheApplication
        expr: comanda_app_db_readable == 0
        for: 5m
