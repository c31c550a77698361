package jq_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"comanda/schema/jq"
)

const order = `{"total": 80, "flag": true, "off": false, "none": null, "country": "MX", "fees": {"MX": 900}, "card": {"id": "c1"}, "empty": [],
	"lines": [{"sku": "A", "qty": 1, "coupon": {"code": "X"}}, {"sku": "B", "qty": 2}]}`

var oneValue = jq.Bounds{Results: 1}

func decoded(t *testing.T, text string) any {
	t.Helper()
	value, err := jq.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func checked(t *testing.T, source string) *jq.Program {
	t.Helper()
	program, err := jq.CompileChecked(source, nil, nil)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	return program
}

// wantPlainValue requires what jq gives without any check.
func wantPlainValue(t *testing.T, source string, program *jq.Program) {
	t.Helper()
	plain, err := jq.Compile(source, nil)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	want, wantErr := plain.Run(t.Context(), oneValue, decoded(t, order))
	got, err := program.Run(t.Context(), oneValue, decoded(t, order))
	if !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
		t.Errorf("%s gives %v, %v, and unchecked %v, %v", source, got, err, want, wantErr)
	}
}

func TestMemberIsCheckedWhenItIsRead(t *testing.T) {
	for source, path := range map[string]string{
		`.total > 10 and .flagged`:                            ".flagged",
		`.off or .flagged`:                                    ".flagged",
		`if .flag then .price else 0 end`:                     ".price",
		`if .off then 0 elif .flagged then 1 else 2 end`:      ".flagged",
		`if .off then 0 else .price end`:                      ".price",
		`.none // .price`:                                     ".price",
		`.lines | map({sku, quantity})`:                       ".lines[].quantity",
		`[.lines[] | select(.gift) | .sku]`:                   ".lines[].gift",
		`.lines | any(.gift)`:                                 ".lines[].gift",
		`.lines | sort_by(.rank)`:                             ".lines[].rank",
		`[.lines[]?.quantity]`:                                ".lines[].quantity",
		`reduce .lines[] as $l (0; . + $l.quantity)`:          ".lines[].quantity",
		`reduce .lines[] as {$quantity} (0; . + $quantity)`:   ".lines[].quantity",
		`[foreach .lines[] as {qty: $n} (0; . + $n; .x)]`:     "",
		`. as {card: {number: $n}} | $n`:                      ".card.number",
		`.lines as [$first, {$coupon}] | $coupon`:             ".lines[1].coupon",
		`.card as $c | $c.number`:                             ".card.number",
		`def number: .number; .card | number`:                 ".card.number",
		`.total = 1 | .amount`:                                ".amount",
		`.total = .amount`:                                    ".amount",
		`.card |= {number}`:                                   ".card.number",
		`(.lines[] | select(.gift)).qty = 0`:                  ".lines[].gift",
		`.customer | del(.password)`:                          ".customer",
		`.customer | .name = "x"`:                             ".customer",
		`pick(.total, .amount)`:                               ".amount",
		`"no. \(.number)"`:                                    ".number",
		`{(.kind): 1}`:                                        ".kind",
		`-.amount`:                                            ".amount",
		`.fees[.card.id]`:                                     ".fees.c1",
		`.fees[.contry]? // 0`:                                ".contry",
		`.fees."\(.card.id)"`:                                 ".fees.c1",
		`.none.id`:                                            ".none.id",
		`.none | .id`:                                         ".none.id",
		`.empty[0].id`:                                        ".empty[0].id",
		`.empty | first | .id`:                                ".id",
		`.card?.number`:                                       ".card.number",
		`(.card // {}).number`:                                ".number",
		`.amount | length`:                                    ".amount",
		`{amount: .totl} | .amount += 5`:                      ".totl",
		`{amount, total} | .[] |= tostring`:                   ".amount",
		`{amount, total} | del(.[] | select(. == ""))`:        ".amount",
		`.totl as $t | {amount: $t, big: (($t // 0) > 1000)}`: ".totl",
		`.totl as $t | {$t, big: (($t // 0) > 1000)}`:         ".totl",
		`def tip: .tip; [tip // 0, tip]`:                      ".tip",
		`.flagged == true`:                                    ".flagged",
		`.flagged | not`:                                      ".flagged",
		`(.total + .shipping) // 0`:                           ".shipping",
		`(.lines | map({sku, quantity})) // []`:               ".lines[].quantity",
		`.lines | map(.price) | add // 0`:                     ".lines[].price",
		`(.total > 10 and .flagged) // false`:                 ".flagged",
		`.customer | {a: .name?, b: .id}`:                     ".customer.id",
		`[if .flagged then 1 else 0 end, .flagged?]`:          ".flagged",
		`if .flagged then 1 elif .off then .flagged end`:      ".flagged",
	} {
		program := checked(t, source)
		_, err := program.Run(t.Context(), oneValue, decoded(t, order))
		absent, isAbsent := errors.AsType[*jq.AbsentError](err)
		if isAbsent != (path != "") || (isAbsent && absent.Path() != path) {
			t.Errorf("%s: got %v, want that %s is absent", source, err, path)
		}
		wantPlainValue(t, source, program.Excusing(func(*jq.AbsentError) bool { return true }))
	}
}

func TestExpressionMayAllowForAnAbsentMember(t *testing.T) {
	for _, source := range []string{
		`[.none, .card.id, .fees[.country], .lines[9], .lines[1:]]`,
		`[.a?, .a.b?, .a?.b, .a[]?, .a[0]?, .fees[.card.id]?, (.a | .b)?, (.a + .b)?, try .a, try .a.b catch 1]`,
		`[.a // 1, .a.b // 1, (.a | .b) // 1, (.a, .b) // 1, .fees[.card.id] // 1, .a[0].b // 1, (if .flag then .a else .b end) // 1]`,
		`[(.a | . // 1), (.a | .b // 1), (.a | strings // "x"), (.a | tonumber? // 0), (.a | values), (.a | select(. != null))]`,
		`[if (.a | type) == "string" then .a else "" end, (.a | if type == "object" then .b else 0 end)]`,
		`[.a == null, null != .a.b, (.a | . == null), .a != null and .a.b]`,
		`[has("a") and .a.b, if has("a") then .a else 0 end, getpath(["a", "b"])]`,
		`[.off and .a, .flag or .a, if .off then .a else 0 end, .total // .a, (.empty | map(.a))]`,
		`[if .a then .a.b else 0 end, .a and .a.b, if .a | not then 0 else .a.b end, (.a | not) or .a.b]`,
		`[if .flag and .a then .a else 0 end, if .off then 0 elif .a then .a else 1 end, if .a or .b then .a // .b else 0 end]`,
		`[(.a | if . then .b else 0 end), (.a | select(.)), if .fees[.card.id] then .fees[.card.id] else 0 end]`,
		`[.lines[] | select(.coupon) | .coupon.code]`,
		`.lines | map(select(.coupon)) | map(.coupon.code)`,
		`[.lines[] | select(.coupon != null) | .coupon.code], 1 | select(. != 1)`,
		`.lines | map(if .coupon then .coupon.code else null end)`,
		`.lines | map({sku, code: .coupon.code?, note: (.note // "")})`,
		`first(.lines[] | select(.qty == 2) | .coupon) // 0`,
		`reduce .lines[] as $l ({}; .[$l.sku] += $l.qty | .n = (.n // 0) + ($l.extra // 0))`,
		`[(.a as $a | $a // 1), (.a as $a | if $a then $a.b else 0 end), (.a? as $a | $a.b), (. as {$a} | $a // 1)]`,
		`[(.a? | .b), (.a // {}).b, (.a // {} | .b), (.a // null | .b.c), (.a | {b: .b?})]`,
		`def or0(f): f // 0; def orEmpty: . // ""; [or0(.a), (.b | orEmpty)]`,
		`def tip: .tip; [tip // 0, try tip]`,
		`[(.a as $a | if $a == null then 0 else $a.b end), (.a as $a | select($a != null) | $a.b), (.a as $a | try $a.b)]`,
		`[(.a as $a | $a as $b | $b // 1), ({a} | .a //= 1)]`,
		strings.Repeat("(. and .) | ", 40) + strings.Repeat("select(.) | ", 200) + ".",
		`.a.b = 1 | .c |= 2 | .d += 1 | .e //= 3 | .f[0].g = 4 | .lines[].note = "x" | .[.country] = 5`,
		`[del(.a, .b.c, .lines[].note), path(.a.b), del(.lines[] | select(.qty == 2))]`,
		`[({total, a} | del(.[] | nulls)), ({total, a} | with_entries(select(.value != null))), ([.a, .total] | map(values))]`,
		`[({total, b: {a}} | del(.. | nulls)), (.lines | map({sku, note}) | map(map_values(values)))]`,
		`.lines[1] as {$coupon} ?// [$coupon] | $coupon.code`,
		`. as {("to" + "tal"): $t} | $t`,
		`.card | to_entries | map({name: .key, value}) | from_entries`,
		`[.lines[(0, 1)]["sku", "qty"]], [(.card, .fees)[keys[0], "id"]?] | select(length == 4)`,
	} {
		wantPlainValue(t, source, checked(t, source))
	}
}

func TestArrayPatternRefusesAString(t *testing.T) {
	for _, source := range []string{`.country as [$net, $tax] | $net`, `. as {country: [$net]} | $net`, `reduce .country as [$net] (0; $net)`} {
		if values, err := checked(t, source).Run(t.Context(), oneValue, decoded(t, order)); err == nil {
			t.Errorf("%s gives %v", source, values)
		}
	}
}

func TestAbsentMemberIsNamed(t *testing.T) {
	for source, want := range map[string]string{
		`.totl`:                `.totl is null, since its input has no member totl: did you mean "total"? If it is optional, write .totl?`,
		`.lines | map({qtty})`: `.lines[].qtty is null, since .lines[] has no member qtty: did you mean "qty"? If it is optional, write .qtty?`,
		`.fees[.card.id]`:      `.fees has no member c1. If it is optional, write .[.card.id]?`,
		`.card.limit + 1 > 5`:  `give it a default, as in (.card.limit // 0)`,
	} {
		_, err := checked(t, source).Run(t.Context(), oneValue, decoded(t, order))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", source, err, want)
		}
	}
}

func TestExpressionCannotReachTheExcuse(t *testing.T) {
	if _, err := jq.CompileChecked(`[.a, $_excuse]`, nil, nil); err == nil {
		t.Error("it has compiled")
	}
}

func TestOptionalLookupSeesTheInput(t *testing.T) {
	got, err := checked(t, `.fees[.country]? // 0 | tostring`).Run(t.Context(), oneValue, decoded(t, order))
	if err != nil || got[0] != "900" {
		t.Errorf("the fee is %v, %v", got, err)
	}
}
