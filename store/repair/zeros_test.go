package repair_test

import "testing"

func TestZerosOfDataAreNoDamage(t *testing.T) {
	s := newShop(t)
	s.exec(`UPDATE letterhead SET logo = CAST('JFIF' || zeroblob(9000) || printf('%.5000c', 'x') AS BLOB);
		INSERT INTO spare VALUES (zeroblob(512)), (zeroblob(3000)), (zeroblob(9000));
		CREATE VIRTUAL TABLE places USING rtree (id, x0, x1, y0, y1);
		INSERT INTO places SELECT note, note, note + 1, 0, 1 FROM tags;
		CREATE VIRTUAL TABLE spans USING rtree_i32 (id, x0, x1);
		INSERT INTO spans SELECT note, 1, 1 FROM tags LIMIT 19`)
	s.blank(s.pages("outbox_order_id", "leaf")[0])
	report := s.repair()
	if !report.Whole {
		t.Errorf("%+v", report)
	}
	s.want(`SELECT name, length(logo), (SELECT count(*) FROM places) FROM letterhead`, "Centro 14004 600")
}

func TestBlankSectorInAValueIsTold(t *testing.T) {
	const long = `CAST(printf('%.7000c', 'x') AS BLOB)`
	for _, c := range []struct {
		value  string
		page   string
		sector int
	}{
		{long, "leaf", 5}, {long, "overflow", 0}, {long, "overflow", 3}, {long, "overflow", 7},
		{`CAST(printf('%.2000c', 'x') AS BLOB)`, "leaf", 7},
		{`unhex(replace(printf('%.250c', 'x'), 'x', '7800000000000000'))`, "leaf", 6}, // the sector touches a zero of the data
		{`printf('%.900c', 'x') || zeroblob(600) || 'x'`, "leaf", 7},                  // a text
	} {
		s := newShop(t)
		s.exec(`INSERT INTO spare VALUES (` + c.value + `)`)
		number := s.pages("spare", c.page)[0]
		page := s.page(number)
		clear(page[512*c.sector:][:512])
		s.write(number, page)
		if lossOf(s.repair(), "spare").Suspect != 1 {
			t.Errorf("%+v is not told", c)
		}
	}
}

func TestBlankSectorAtTheEndOfAnRTreeNodeIsTold(t *testing.T) {
	s := newShop(t)
	s.exec(`CREATE VIRTUAL TABLE places USING rtree (id, x0, x1, y0, y1);
		INSERT INTO places SELECT note, note, note + 1, 0, 1 FROM tags LIMIT 40`)
	number := s.pages("places_node", "leaf")[0]
	page := s.page(number)
	clear(page[len(page)-512:])
	s.write(number, page)
	report := s.repair()
	if !lossOf(report, "places").Emptied {
		t.Errorf("%+v", report)
	}
}
