package web

func nodeParts() []part { return nil }
