-- The step of a file explains the columns.
ALTER TABLE outbox ADD COLUMN cause text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN cause_args text COLLATE "C" NOT NULL DEFAULT '';
ALTER TABLE operator_log ADD COLUMN act text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN act_args text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN confirmed bigint NOT NULL DEFAULT 0,
  ADD COLUMN was_status text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN was_detail text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN was_cause text COLLATE "C" NOT NULL DEFAULT '', ADD COLUMN was_cause_args text COLLATE "C" NOT NULL DEFAULT '';

-- Earlier releases kept all this in sentences. The first match counts: a doubt comes before the refusal that it may quote.
UPDATE outbox SET cause = CASE
    WHEN status = 'discarded' THEN CASE detail
      WHEN 'it was not sent: its return is paid in another way, or under another key' THEN 'replaced'
      WHEN 'cancelled before it went out' THEN 'cancelled'
      WHEN 'undone before anything was sent' THEN 'undone'
      WHEN 'withdrawn before it was sent: the refund that it tells of has failed after all' THEN 'withdrawn'
      WHEN 'another line of its order was rejected' THEN 'line_rejected'
      WHEN 'it was not sent: it had been closed in the file that a restore has replaced' THEN 'closed_before'
      ELSE 'discarded' END
    WHEN detail = 'the gateway has made this refund under an earlier key after all: look there whether it went out twice' THEN 'perhaps_twice'
    WHEN instr(detail, 'it goes out after ticket ') = 1 THEN 'after_ticket'
    WHEN instr(detail, 'impossible row:') = 1 THEN 'impossible'
    WHEN instr(detail, 'this refund was paid by hand, and the gateway has made it after all') > 0 THEN 'paid_both_ways'
    WHEN instr(detail, 'it did not happen: ') > 0 THEN 'did_not_happen'
    WHEN instr(detail, 'a person discarded it and undid that') > 0 THEN 'discard_undone'
    WHEN instr(detail, 'crashes the process: ') > 0 THEN 'crashes'
    WHEN instr(detail, 'the file refuses a write for this ticket') > 0 THEN 'write_refused'
    WHEN instr(detail, '; nothing was sent: discard it, or send it after all') > 0 THEN 'goods_stopped'
    WHEN instr(detail, 'exceed the refund limit') > 0 THEN 'over_limit'
    WHEN instr(detail, 'returned outside comanda') > 0 OR instr(detail, 'more than is left of its order') > 0 THEN 'question'
    WHEN instr(detail, 'may have forgotten other parts of this order') > 0 THEN 'part_after_gap'
    WHEN instr(detail, 'this file was restored, and the gateway does not know') > 0 THEN 'awaits_catch_up'
    WHEN instr(detail, 'this file was restored or copied') = 1 AND instr(detail, '; last: ') = 0 THEN 'perhaps_sent'
    WHEN instr(detail, ': look at the shop''s stock, then settle this ticket') > 0 THEN 'shop_restocked'
    WHEN instr(detail, 'and the settings have no [release]') > 0 THEN 'no_release'
    WHEN instr(detail, 'it has failed after all (') > 0 THEN 'failed_later'
    WHEN instr(detail, 'the target says that this was done before') > 0 THEN 'made_before'
    WHEN instr(detail, 'still pending at the target') > 0 THEN 'still_pending'
    WHEN instr(detail, 'it has failed at the target (') > 0 THEN 'failed'
    WHEN instr(replace(detail, 'a later key: ask the target whether it happened', ''), 'whether it happened') > 0
      OR instr(detail, 'may have been carried out') > 0 OR instr(detail, 'look there') > 0 THEN 'unknown'
    WHEN instr(detail, 'has not been understood for an hour') > 0 THEN 'garbled_list'
    WHEN instr(detail, 'the target does not know the payment or article') > 0 THEN 'no_place'
    WHEN instr(detail, 'the target takes other tickets and refuses this one') > 0 THEN 'refused_alone'
    WHEN instr(detail, 'nothing was sent: it waits until it is known whether') = 1 THEN 'awaits_other'
    WHEN detail = 'nothing was sent: its return was given up or undone, so it is not owed' THEN 'not_owed'
    WHEN detail = 'nothing was sent: its return is paid already' THEN 'paid_already'
    WHEN status = 'review' AND EXISTS (SELECT 1 FROM returns WHERE order_id = outbox.aggregate_id AND effect_key = outbox.idempotency_key AND parked = 1) THEN 'question'
    ELSE 'other' END
  WHERE detail <> '';

UPDATE outbox SET cause_args = json_set('{}', '$.ticket', substr(detail, 26)) WHERE status = 'pending' AND cause = 'after_ticket';
UPDATE outbox SET cause_args = json_set('{}', '$.ground', 'perhaps_all_back') WHERE status = 'dead' AND cause = 'goods_stopped'
  AND instr(detail, 'all the money of this order may have gone back, and not all of it by comanda') > 0;
UPDATE outbox SET cause_args = json_set('{}', '$.topic', CASE WHEN instr(detail, 'returned outside comanda') > 0 THEN 'instead' ELSE 'uncovered' END)
  WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done' AND cause = 'question' AND instr(detail, 'returned outside comanda') + instr(detail, 'more than is left of its order') > 0;

-- The three warnings.
UPDATE outbox SET cause_args = json_set(CASE cause_args WHEN '' THEN '{}' ELSE cause_args END, '$.perhaps_sent', 'yes')
  WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done' AND instr(detail, 'this file was restored or copied, and the original may have sent this since') > 0;
UPDATE outbox SET cause_args = json_set(CASE cause_args WHEN '' THEN '{}' ELSE cause_args END, '$.overtaken', 'yes')
  WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done' AND instr(detail, 'a later ticket may have gone out before this one; ') > 0;
UPDATE outbox SET cause_args = json_set(CASE cause_args WHEN '' THEN '{}' ELSE cause_args END, '$.too_late', 'yes')
  WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done' AND instr(detail, 'it happened after all, and this ticket had ended otherwise: ') > 0;

DROP TRIGGER operator_log_no_update ON operator_log;

UPDATE operator_log SET act = codes.code FROM (SELECT column1 AS words, column2 AS code FROM (VALUES
    ('ticket retried', 'ticket.retried'), ('ticket discarded', 'ticket.discarded'), ('ticket failed at the target', 'ticket.failed'),
    ('ticket resolved: it happened', 'ticket.happened'), ('ticket resolved: it did not happen', 'ticket.did_not_happen'),
    ('ticket resolved: done by hand', 'ticket.done_by_hand'), ('ticket resolved: paid another way', 'ticket.paid_otherwise'),
    ('ticket closed as before the restore', 'ticket.closed_again'), ('ticket act undone', 'ticket.undone'),
    ('settings missing', 'settings.missing'), ('settings complete', 'settings.complete'), ('copy took over', 'copy.took_over'),
    ('shop named', 'shop.named'), ('target is real', 'target.real'), ('target is local', 'target.local'), ('target removed', 'target.removed'),
    ('credit set', 'credit.set'), ('customer forgotten', 'customer.forgotten'), ('article set', 'article.set'), ('articles import', 'article.imported'),
    ('set-up begun', 'set_up.begun'), ('set-up step dismissed', 'set_up.dismissed'),
    ('made', 'backup.key_made'), ('downloaded', 'backup.downloaded'), ('wrote', 'backup.written'), ('wrote on this disk', 'backup.written'),
    ('chose', 'backup.stick_chosen'), ('chose on this disk', 'backup.stick_chosen'), ('chose no', 'backup.stick_chosen')) AS pairs) AS codes
  WHERE operator_log.action = codes.words;
UPDATE operator_log SET act = CASE WHEN instr(action, 'order ') = 1 THEN 'order' ELSE 'ticket' END
  WHERE act = '' AND (instr(action, 'order ') = 1 OR instr(action, 'ticket ') = 1);

UPDATE operator_log SET act_args = '{"on_this_disk":"yes"}' WHERE action IN ('wrote on this disk', 'chose on this disk');
UPDATE operator_log SET act_args = json_set(json_set('{}', '$.currency', substr(detail, instr(detail, ' ') + 1)), '$.way', substr(detail, 1, instr(detail, ' ') - 1))
  WHERE act = 'set_up.begun' AND instr(detail, ' ') > 0;

-- The action was "api version NAME KIND", with or without a name.
UPDATE operator_log SET act = 'api.' || kinds.kind,
    act_args = json_set('{}', '$.version', trim(substr(action, 12, length(action) - 11 - length(kinds.kind))))
  FROM (SELECT 'replaced' AS kind UNION ALL SELECT 'ending' UNION ALL SELECT 'deprecated') AS kinds
  WHERE instr(action, 'api version ') = 1 AND action LIKE '% ' || kinds.kind;

-- An old line can't tell a confirmation from a reason that ends like one, so it keeps the reading that it had.
UPDATE operator_log SET confirmed = 1 WHERE act <> 'credit.set' AND substr(detail, length(detail) - 12) = ' (send again)';

-- For an undo. Nor can an old line tell the ticket's detail from the person's reason behind it, so an undo brings both back.
UPDATE operator_log SET was_status = states.state,
    was_detail = CASE WHEN instr(detail, 'was ' || states.state || ': ') = 1 THEN substr(detail, length(states.state) + 7) ELSE '' END
  FROM (SELECT 'pending' AS state UNION ALL SELECT 'dead' UNION ALL SELECT 'review') AS states
  WHERE act IN ('ticket.retried', 'ticket.discarded', 'ticket.done_by_hand') AND instr(detail, 'was ' || states.state) = 1;
UPDATE operator_log SET was_cause = CASE
    WHEN instr(was_detail, 'the gateway has made this refund under an earlier key after all') = 1 THEN 'perhaps_twice' ELSE 'other' END
  WHERE was_detail <> '';

CREATE TRIGGER operator_log_no_update BEFORE UPDATE ON operator_log FOR EACH ROW
WHEN (NOT (NEW.id = OLD.id AND NEW.at = OLD.at AND NEW.who = OLD.who AND NEW.action = OLD.action AND NEW.seq = OLD.seq
  AND NEW.act = OLD.act AND NEW.act_args = OLD.act_args AND NEW.confirmed = OLD.confirmed AND NEW.was_status = OLD.was_status AND NEW.was_cause = OLD.was_cause
  AND (NEW.subject = OLD.subject OR (NEW.subject = '(forgotten)' AND OLD.act = 'credit.set'))
  AND NEW.detail = '(forgotten)' || CASE OLD.confirmed WHEN 1 THEN ' (send again)' ELSE '' END AND NEW.was_detail = '' AND NEW.was_cause_args = ''))
EXECUTE FUNCTION append_only();

CREATE OR REPLACE FUNCTION follow_turns() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF TG_OP = 'INSERT' THEN
    UPDATE outbox SET due_at = 4611686018427387904,
      detail = CASE status WHEN 'pending' THEN 'it goes out after ticket ' || NEW.after_id ELSE detail END,
      cause = CASE status WHEN 'pending' THEN 'after_ticket' ELSE cause END,
      cause_args = CASE status WHEN 'pending' THEN '{"ticket":"' || NEW.after_id || '"}' ELSE cause_args END
      WHERE id = NEW.ticket_id;
  ELSIF NOT EXISTS (SELECT FROM turns WHERE ticket_id = OLD.ticket_id) THEN
    UPDATE outbox SET due_at = CASE WHEN not_before > created_at THEN not_before ELSE 0 END,
      detail = CASE cause WHEN 'after_ticket' THEN '' ELSE detail END,
      cause = CASE cause WHEN 'after_ticket' THEN '' ELSE cause END,
      cause_args = CASE cause WHEN 'after_ticket' THEN '' ELSE cause_args END
      WHERE id = OLD.ticket_id;
  END IF;
  RETURN NULL;
END $$;
