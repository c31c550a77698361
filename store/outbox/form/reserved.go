package form

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The keys that comanda derives by itself begin with its name, and CheckKey refuses them to applications. The schema's trigger
// outbox_step_changed repeats the first, and so does PostgreSQL's function give_way_together.
const (
	stepPrefix     = "comanda.step"
	periodicPrefix = "comanda.periodic"
	EndPrefix      = "comanda.end" // of EndKey
	rerunPrefix    = "comanda.rerun"
)

// longestRunKey is in bytes, once it is escaped. A longer one is hashed, so that a step's key stays below 170 bytes.
const longestRunKey = 100

// StepKey is the idempotency key of a run's ticket, such as "comanda.step:checkout%3A17:reserve:0".
func StepKey(runKey, step string, item int, undo bool) string {
	key := StepKeyPrefix(runKey) + Key(keyEscaper.Replace(step), strconv.Itoa(item))
	if undo {
		return key + ":undo"
	}
	return key
}

// LongestStepKey is StepKey for a run whose key is padded to the greatest length that is not hashed.
func LongestStepKey(runKey, step string, item int, undo bool) string {
	padding := strings.Repeat("x", max(0, longestRunKey-len(keyEscaper.Replace(runKey))))
	return StepKey(runKey+padding, step, item, undo)
}

// StepKeyPrefix is the beginning that the keys of a run's tickets share.
func StepKeyPrefix(runKey string) string {
	run := keyEscaper.Replace(runKey)
	if len(run) > longestRunKey {
		return fmt.Sprintf("%s%x:", hashedPrefix, sha256.Sum256([]byte(runKey)))
	}
	return stepPrefix + ":" + run + ":"
}

// NextRunKey is the idempotency key of a later run of a chain, such as "comanda.step:plan%3A17:run-2".
func NextRunKey(firstKey string, iteration int64) string {
	return StepKeyPrefix(firstKey) + "run-" + strconv.FormatInt(iteration, 10)
}

// NextRunKeyRange returns the bounds between which every NextRunKey of a chain sorts.
func NextRunKeyRange(firstKey string) (low, high string) {
	return StepKeyPrefix(firstKey) + "run-0", StepKeyPrefix(firstKey) + "run-:" // the colon follows the digits
}

// hashedPrefix is unambiguous, since no escaped key has "%h".
const hashedPrefix = stepPrefix + ":%h"

// RunKeyMayContain is false if a step's key shows that no key from which it is derived contains a text.
func RunKeyMayContain(stepKey, text string) bool {
	hash := hashedPrefix
	for range strings.Count(stepKey, stepPrefix) { // each derivation escapes once more
		text = keyEscaper.Replace(text)
		if strings.Contains(stepKey, hash) || strings.Contains(stepKey, text) {
			return true
		}
		hash = keyEscaper.Replace(hash)
	}
	return false
}

// IsStepKey reports whether a key is one of StepKey's.
func IsStepKey(key string) bool { return strings.HasPrefix(key, stepPrefix+":") }

// IsUndoKey reports whether a key is that of an undo.
func IsUndoKey(key string) bool { return IsStepKey(key) && strings.HasSuffix(key, ":undo") }

// PeriodicKey is the idempotency key of a schedule's slot, such as "comanda.periodic:nightly:20260301T030000Z".
func PeriodicKey(name string, slot time.Time) string {
	return Key(periodicPrefix, name, slot.UTC().Format(slotLayout))
}

const slotLayout = "20060102T150405Z"

// SlotOf returns the slot of a PeriodicKey, and the zero time for any other text.
func SlotOf(key string) time.Time {
	slot, _ := time.Parse(slotLayout, key[max(0, len(key)-len(slotLayout)):])
	return slot
}

// EndKey is the idempotency key of the ticket that tells of a run's end, such as "comanda.end:checkout%3A17:completed".
func EndKey(runKey, state string) string {
	return EndPrefix + strings.TrimPrefix(StepKeyPrefix(runKey), stepPrefix) + state
}

// IsDerivedKey reports whether comanda has derived a key by itself.
func IsDerivedKey(key string) bool {
	prefix, _, _ := strings.Cut(key, ":")
	return prefix == stepPrefix || prefix == periodicPrefix || prefix == EndPrefix || prefix == rerunPrefix
}

// IsRerunKey reports whether a key is one of RerunKey's.
func IsRerunKey(key string) bool { return strings.HasPrefix(key, rerunPrefix+":") }

// MayRepeatRun reports whether the run with a key is a rerun, or may be a descendant of one. A hash hides whose step a key is, and
// each level of children escapes the hash's "%h" once more.
func MayRepeatRun(key string) bool {
	hasHash := strings.HasPrefix(key, hashedPrefix) || strings.Contains(key, "25h")
	return IsRerunKey(key) || (IsStepKey(key) && (strings.Contains(key, rerunPrefix) || hasHash))
}

// RerunKey is the idempotency key of a run's one rerun. It follows from the run's key alone, so a second submission adds nothing,
// and neither does one after a restore whose services still remember the steps' keys.
func RerunKey(runKey string) string {
	if len(runKey) > 2*longestRunKey {
		return fmt.Sprintf("%s:%x", rerunPrefix, sha256.Sum256([]byte(runKey)))
	}
	return rerunPrefix + ":" + runKey
}
