-- Whether an own effect has a setting that rules at-least-once out. Commands have no settings, and must not advise it then.

ALTER TABLE targets ADD COLUMN needs_exactly_once bigint NOT NULL DEFAULT 0;
