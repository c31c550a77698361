-- The reports follow the day's totals and the stock, so each web order that is more than a plain sale is summed again.
INSERT INTO sales_due (number, marks) SELECT o.rowid, 1 FROM orders AS o
WHERE o.order_id IN (SELECT order_id FROM returns UNION SELECT order_id FROM remarks UNION SELECT order_id FROM movements WHERE kind <> 'payment')
  AND EXISTS (SELECT 1 FROM articles) AND NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = o.event_id AND e.source = '(till)')
ON CONFLICT (number) DO UPDATE SET marks = sales_due.marks + 1;
