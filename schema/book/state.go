package book

type work struct{}
