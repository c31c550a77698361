-- A token of the role send may be public, so it holds real refunds unless its owner has chosen otherwise.
UPDATE tokens SET hold_refunds = 1 WHERE role = 'send';
