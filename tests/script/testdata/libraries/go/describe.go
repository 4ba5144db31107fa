package main

import "golang.org/x/mod/semver"

func describe(key string) string {
	return semver.Canonical("v"+key) + " " + semver.MajorMinor("v"+key)
}
