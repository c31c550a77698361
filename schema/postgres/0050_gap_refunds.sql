-- The step of a file explains the columns.
ALTER TABLE outbox ADD COLUMN gap_released_seq bigint NOT NULL DEFAULT 0;
ALTER TABLE outbox ADD COLUMN gap_parked_seq bigint NOT NULL DEFAULT 0;

UPDATE outbox SET gap_parked_seq = ended_seq WHERE status = 'review'
  AND detail LIKE 'nothing was sent: this file was restored, and the gateway does not know this refund.%';

UPDATE outbox SET gap_released_seq = coalesce((SELECT max(l.seq) FROM operator_log AS l
    WHERE l.subject = 'ticket ' || CAST(outbox.id AS TEXT) AND l.action = 'ticket retried'
      AND (l.detail NOT LIKE 'was pending%' OR l.detail LIKE '% (send again)')), 0)
  WHERE EXISTS (SELECT 1 FROM epochs) AND effect_type IN ('issue_refund', 'part_refund') AND status IN ('pending', 'processing', 'dead', 'review');

UPDATE outbox SET gap_released_seq = (SELECT max(caught_up_seq) FROM epochs)
  WHERE EXISTS (SELECT 1 FROM epochs WHERE caught_up_seq IS NOT NULL) AND status IN ('pending', 'processing', 'dead', 'review')
    AND (effect_type = 'issue_refund' OR (effect_type = 'part_refund' AND seq < (SELECT max(seq) FROM epochs)))
    AND gap_released_seq < (SELECT max(caught_up_seq) FROM epochs);
