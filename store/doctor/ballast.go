package doctor

import (
	"fmt"
	"path/filepath"

	"comanda/store/db"
)

// CheckBallast says for Doctor how the ballast of a file is.
func CheckBallast(database *DB) Check {
	path, b := db.BallastPath(database.Path()), database.Ballast()
	if b.Foreign {
		return Check{Code: "ballast", Name: "ballast", Level: LevelWarning, Answer: "none: " + path + " is not a file of its own",
			Detail: "remove it; until then, when the disk is full, accepted tickets wait until there is room"}
	}
	if err := database.NoBallast(); err != nil {
		return Check{Code: "ballast", Name: "ballast", Level: LevelWarning, Answer: "none: " + err.Error(),
			Detail: "new work is taken; when the disk is full, accepted tickets wait until there is room"}
	}
	space, err := database.Options().Space(filepath.Dir(path))
	return judgeBallast(b.Held, b.Want, b.Exists, err == nil && int64(space.Free)+b.Held >= db.RoomForBallast*b.Want)
}

func judgeBallast(held, want int64, there, room bool) Check {
	c := Check{Code: "ballast", Name: "ballast", Level: LevelOK, Answer: fmt.Sprintf("%d KiB held for a full disk", held>>10)}
	switch {
	case want == 0:
		c.Level, c.Answer = LevelWarning, "none: this disk is too small, or its size can't be told"
		c.Detail = "when it is full, accepted tickets wait until there is room"
	case !there:
		c.Answer = "none yet: `comanda serve` makes one"
	case held < want && room:
		c.Level, c.Answer = LevelWarning, fmt.Sprintf("not filled: %d of %d KiB, though there is room", held>>10, want>>10)
		c.Detail = "a server fills it when new work comes; if this stays so it can't: see that its user may write the file, or remove it. ZFS reserves no room at all. Work is taken meanwhile"
	case held < want:
		c.Level, c.Answer = LevelWrong, fmt.Sprintf("given up: %d of %d KiB", held>>10, want>>10)
		c.Detail = fmt.Sprintf("the disk was full; new work is refused until %d KiB are free, then it is filled again by itself", db.RoomForBallast*want>>10)
	}
	return c
}
