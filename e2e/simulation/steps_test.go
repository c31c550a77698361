//go:build integration

package simulation

// step is something that happens in a shop's day. take reports false if it is not possible now.
type step struct {
	name   string
	weight int // from 100 on it is the same in every week
	fits   occasion
	take   func(*walk) bool
}

// occasion is a set of circumstances. A step is taken only if it fits all that hold.
type occasion int

const (
	ordinary occasion = 0
	hurried  occasion = 1 << iota // the program is not at rest
	outside                       // the box is off, or its disk is full
	inGap                         // a restore will undo it, and it can be repeated
)

var selling = step{"sell", 0, hurried | outside | inGap, (*walk).sell}

// These steps are possible only early in a shop's life, and count also when they are taken at closing time.
const (
	connection = "connect the gateway"
	lateRefund = "send a refund that has waited for a gateway"
)

var steps = []step{
	{"decide a held order", 100, ordinary, (*walk).decide},
	{"a payment comes by a second door", 8, ordinary, (*walk).secondDoor},
	{"a customer pays twice", 8, ordinary, (*walk).payTwice},
	{"a stranger sends an order", 8, ordinary, (*walk).stranger},
	{"the shop cancels an order", 10, outside, (*walk).cancelAtShop},
	{"the shop lowers a total", 10, outside, (*walk).lowerTotal},
	{"a buyer changes the address", 60, outside | hurried | inGap, (*walk).changeAddress},
	{"a staging copy sends a message", 10, ordinary, (*walk).stagingCopy},
	{"the shop collects an order's money", 60, outside | hurried | inGap, (*walk).collect},
	{"give back a part before it is paid", 100, ordinary, (*walk).partBeforeCollecting},
	{"the shop edits an order before it is paid", 30, outside, (*walk).editBeforeCollecting},
	{"the shop cancels an order before it is paid", 20, outside, (*walk).cancelBeforeCollecting},
	{"a customer of the past comes back", 15, ordinary, (*walk).comeBack},
	{"another program adds a ticket", 15, hurried, (*walk).addMessage},

	{"give back a part", 260, hurried | inGap, (*walk).part},
	{"repeat an act", 20, hurried, (*walk).repeatAct},
	{"undo a part", 30, hurried | inGap, (*walk).undo},
	{"cancel an order", 20, hurried, (*walk).cancelOrder},
	{"cancel a line", 20, ordinary, (*walk).cancelLine},
	{"retry a refund", 160, ordinary, (*walk).retry},
	{"see to a ticket of the warehouse", 100, ordinary, (*walk).seeToOneLine},
	{"see to a ticket of the courier", 100, ordinary, (*walk).seeToOneHandover},
	{"give up a refund", 40, ordinary, (*walk).giveUp},
	{lateRefund, 100, ordinary, (*walk).sendLate},
	{"answer a question", 200, ordinary, (*walk).answerOne},
	{"part a record by mistake", 50, ordinary, (*walk).partByMistake},
	{"note a refund by mistake", 10, ordinary, (*walk).noteByMistake},
	{"read the console", 10, hurried | inGap, (*walk).readConsole},

	{"pay a refund by hand", 200, outside, (*walk).payByHand},
	{"pay cash for a refund that is on its way", 60, hurried | inGap, (*walk).payCashAtOnce},
	{"goodwill by hand", 60, outside, (*walk).goodwill},
	{"refund by hand before the goods leave", 50, ordinary, (*walk).refundBeforeDelivery},
	{"pay by hand between read and send", 40, ordinary, (*walk).race},
	{"pay by hand while an answer is missing", 20, ordinary, (*walk).impatient},
	{"tell of cash later", 40, ordinary, (*walk).confess},
	{"record a refund without money", 10, outside, (*walk).recordWithoutMoney},
	{"delete a record", 10, ordinary, (*walk).deleteRecord},
	{"refund an article again", 20, ordinary, (*walk).refundMugsAgain},
	{"refund a line in two parts", 10, ordinary, (*walk).refundLineInParts},
	{"refund a line that the order lacks", 10, ordinary, (*walk).refundStrangeLine},

	{"a pending refund succeeds", 100, outside | hurried | inGap, (*walk).finish},
	{"a refund fails", 60, outside, (*walk).fail},
	{"a refund is pending again", 8, outside, (*walk).returnRefund},
	{"a customer disputes", 10, outside, (*walk).dispute},
	{"book a dispute from a statement", 20, ordinary, (*walk).bookDispute},
	{"a dispute ends", 30, outside, (*walk).endDispute},
	{"a webhook comes late", 220, hurried | inGap, (*walk).lateLetter},
	{"the shop's webhook goes off or on", 15, outside | inGap, (*walk).switchWebhook},
	{"a webhook comes again", 30, hurried | inGap, (*walk).letterAgain},

	{"sell on credit", 30, ordinary, (*walk).sellOnCredit},
	{"pay an instalment", 40, ordinary, (*walk).payInstalment},
	{"take an instalment back", 10, ordinary, (*walk).takeInstalmentBack},
	{"the till reports an order as paid", 20, ordinary, (*walk).payUp},

	{"an outage begins", 35, hurried | inGap, (*walk).outage},
	{"the staff pause a target", 25, hurried, (*walk).pause},
	{"outages and pauses end", 200, inGap, (*walk).mend},
	{"a service misbehaves", 40, hurried | inGap, (*walk).misbehave},
	{"a gateway garbles its lists", 15, hurried, (*walk).garble},
	{"kill", 15, hurried | inGap, (*walk).kill},
	{"cut the power", 20, hurried | inGap, (*walk).cutPower},
	{"the power is off for days", 1, hurried, (*walk).longBlackout},
	{"the disk fills up", 5, hurried, (*walk).fillDisk},
	{"the clock steps", 5, hurried, (*walk).stepClock},
	{"the clock is set right", 100, hurried, (*walk).setClock},

	{"a second relay comes or goes", 10, hurried, (*walk).secondRelay},
	{"restart with other settings", 5, ordinary, (*walk).reconfigure},
	{"apply the settings in the console", 10, hurried, (*walk).applySettings},
	{connection, 100, ordinary, (*walk).connect},
	{"prune", 5, ordinary, (*walk).prune},
	{"forget a customer", 8, ordinary, (*walk).forget},
	{"back up and restore", 8, ordinary, nil}, // it takes steps itself: see init
	{"the disk dies", 4, ordinary, (*walk).diskDies},
	{"the file is lost", 4, ordinary, (*walk).loseFile},
	{"connect a centre", 3, ordinary, (*walk).joinCentre},
	{"the centre loses its power or its file", 8, ordinary, (*walk).upsetCentre},
}

func init() {
	for i := range steps {
		if steps[i].take == nil {
			steps[i].take = (*walk).restore
		}
	}
}
