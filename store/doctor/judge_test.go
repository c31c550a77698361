package doctor

import (
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
)

func TestJudgeBallast(t *testing.T) {
	for _, c := range []struct {
		held, want  int64
		there, room bool
		level       Level
	}{
		{8 << 20, 8 << 20, true, false, LevelOK}, {0, 8 << 20, false, false, LevelOK}, {0, 8 << 20, true, false, LevelWrong},
		{4 << 20, 8 << 20, true, false, LevelWrong}, {0, 0, false, false, LevelWarning}, {9 << 20, 8 << 20, true, false, LevelOK},
		{4 << 20, 8 << 20, true, true, LevelWarning},
	} {
		if got := judgeBallast(c.held, c.want, c.there, c.room); got.Level != c.level {
			t.Errorf("%d of %d, there %t: %s, want %s", c.held, c.want, c.there, got.Level, c.level)
		}
	}
}

func TestDoctorComparesTheClocks(t *testing.T) {
	for apart, want := range map[time.Duration]Level{time.Second: LevelOK, time.Minute: LevelWarning, -time.Minute: LevelWarning} {
		if c := judgeServerClock(apart); c.Level != want {
			t.Errorf("%s apart: %+v", apart, c)
		}
	}
}

func TestDoctorJudgesDiskAndClock(t *testing.T) {
	for _, j := range []struct {
		got  Check
		want Level
	}{
		{judgeSpace(db.Space{Free: 16<<20 - 1, Total: 1 << 20}), LevelWrong}, {judgeSpace(db.Space{Free: 16 << 20, Total: 1 << 30, Used: 98}), LevelWarning}, {judgeSpace(db.Space{Free: 1 << 29, Total: 1 << 30, Used: 50}), LevelOK},
		{judgeFilesystem("ext4"), LevelOK}, {judgeFilesystem("FAT"), LevelWarning}, {judgeFilesystem("exFAT"), LevelWarning}, {judgeFilesystem("tmpfs"), LevelWarning}, {judgeFilesystem("FUSE"), LevelWarning},
		{judgeSync(19 * time.Microsecond), LevelWarning}, {judgeSync(20 * time.Microsecond), LevelOK},
		{judgeWAL(128 << 20), LevelOK}, {judgeWAL(128<<20 + 1), LevelWarning},
		{judgeClock(true, nil), LevelOK}, {judgeClock(false, nil), LevelWarning}, {judgeClock(false, errOfTest), LevelWarning},
	} {
		if j.got.Level != j.want {
			t.Errorf("%s %s is %s, not %s", j.got.Name, j.got.Answer, j.got.Level, j.want)
		}
	}
}

func TestSpaceInWords(t *testing.T) {
	for _, c := range []struct {
		s     db.Space
		want  string
		level Level
	}{
		{db.Space{Free: 1 << 30, Total: 1 << 40, Used: 94, UsedFiles: 94}, "", LevelOK},
		{db.Space{Free: 1 << 30, Total: 1 << 40, Used: 95}, "95 % of the disk is used: make room", LevelWarning},
		{db.Space{Free: 1 << 30, Total: 1 << 40, Used: 98}, "98 % of the disk is used: orders are taken while there is room", LevelWarning},
		{db.Space{Free: 1 << 30, Total: 1 << 40, UsedFiles: 95}, "95 % of the disk's files are used", LevelWarning},
		{db.Space{Free: LeastFree - 1, Total: 1 << 40, Used: 99}, "there is no room to take new work", LevelWrong},
	} {
		got := judgeSpace(c.s)
		if got.Level != c.level || !strings.HasPrefix(got.Detail, c.want) || (c.want == "" && got.Detail != "") {
			t.Errorf("%+v: %+v", c.s, got)
		}
	}
}

var errOfTest = errors.New("of the test")
