package server

import (
	"regexp"
	"strings"
	"testing"
)

// The owner asks what she must order.
func TestLowArticlesByUrgency(t *testing.T) {
	t.Parallel()
	c := &counter{rig: fullRig(t)}
	for _, a := range []struct{ sku, name, department, stock, sold string }{
		{"L1", "Alpiste", "", "2", ""},
		{"L2", "Bicarbonato", "", "5", "1"},
		{"L3", "Cerillos", "", "15", "10"},
		{"L4", "Durazno", "=Fruta", "2", "2"},
		{"7501000000012", "Elote", "=Fruta", "7", "8"},
	} {
		c.article(a.sku, `"name":"`+a.name+`","price":"10","minimum":"5","department":"`+a.department+`"`, a.stock)
		if a.sold != "" {
			c.sell("cash", a.sku+" "+a.sold)
		}
	}
	c.carryOut()
	names := regexp.MustCompile(`<b><bdi>(\w+)`)
	var listed []string
	for _, m := range names.FindAllStringSubmatch(c.get("/articles?show=low").wants(200).body, -1) {
		listed = append(listed, m[1])
	}
	reads(t, strings.Join(listed, " "), "Elote Durazno Cerillos Bicarbonato Alpiste")

	// The shop has traded for one day, which sets the pace.
	c.get("/articles/export?show=low").wants(200, "L3,Cerillos,,5,5,10,1,by the piece\nL2,Bicarbonato,,4,5,1,4,")
	reads(t, c.get("/articles/export?show=low&department=%3DFruta").wants(200).body, "\ufeff"+
		"Code,Name,Department,Stock,Minimum,Sold in 30 days,Days left,Unit\n"+
		"'7501000000012,Elote,'=Fruta,-1,5,8,,by the piece\n"+
		"L4,Durazno,'=Fruta,0,5,2,,by the piece\n")
}
