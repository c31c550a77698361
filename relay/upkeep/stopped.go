package upkeep

import "context"

// Being stopped is not failing. A job's error counts only while the process has not been told to stop.

func hasFailed(ctx context.Context, err error) bool { return err != nil && ctx.Err() == nil }

func wasStopped(ctx context.Context, err error) bool { return err != nil && ctx.Err() != nil }
