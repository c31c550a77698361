package repair_test

import "testing"

func TestZerosOfDataAreNoDamage(t *testing.T) {
	s := newShop(t)
	s.exec(`UPDATE letterhead SET logo = CAST('JFIF' || zeroblob(9000) || printf('%.5000c', 'x') AS BLOB);
		INSERT INTO spare VALUES (zeroblob(512)), (zeroblob(3000));
		CREATE VIRTUAL TABLE places USING rtree (id, x0, x1, y0, y1);
		INSERT INTO places SELECT note, note, note + 1, 0, 1 FROM tags`)
	s.blank(s.pages("outbox_order_id", "leaf")[0])
	report := s.repair()
	if !report.Whole {
		t.Errorf("%+v", report)
	}
	s.want(`SELECT name, length(logo), (SELECT count(*) FROM places) FROM letterhead`, "Centro 14004 600")
}

func TestBlankSectorInABlobIsTold(t *testing.T) {
	for _, c := range []struct {
		page   string
		sector int
	}{{"leaf", 5}, {"overflow", 3}, {"overflow", 7}} {
		s := newShop(t)
		s.exec(`INSERT INTO spare VALUES (CAST(printf('%.7000c', 'x') AS BLOB))`)
		number := s.pages("spare", c.page)[0]
		page := s.page(number)
		clear(page[512*c.sector:][:512])
		s.write(number, page)
		if lossOf(s.repair(), "spare").Suspect != 1 {
			t.Errorf("%+v is not told", c)
		}
	}
}
