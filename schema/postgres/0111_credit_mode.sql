-- A limit now covers the whole debt unless credit_book says otherwise. A database that was in use keeps its mode.
INSERT INTO credit_book (id, mode) SELECT 1, 'order'
WHERE NOT EXISTS (SELECT 1 FROM credit_book) AND (
  (SELECT value FROM sequence) > 0 OR EXISTS (SELECT 1 FROM home) OR EXISTS (SELECT 1 FROM operator_log) OR EXISTS (SELECT 1 FROM credit_limits)
);

-- A shop's record of a return on account is now a copy. Where a shop has reported something since such a return, the debt
-- stays as it was counted.
INSERT INTO remarks (seq, order_id, says, effect_key, refund, other, word, names, amount, carried, at)
SELECT next_seq(), r.order_id, 'kept', r.effect_key, 0, 0, '', '', '0', 1, r.created_at
FROM returns AS r
WHERE ltrim(r.to_account, '0.') <> '' AND (
  EXISTS (SELECT 1 FROM movements AS m WHERE m.order_id = r.order_id AND m.seq > r.seq AND m.teller = 'shop' AND m.kind IN ('refund', 'sum'))
  OR EXISTS (SELECT 1 FROM remarks AS k WHERE k.order_id = r.order_id AND k.seq > r.seq AND k.says = 'total')
);
