// Package sqltext inspects SQL text without a database.
package sqltext

import "strings"

// FirstKeyword returns the letters that follow any whitespace, comments and opening parentheses.
func FirstKeyword(sql string) string {
	for {
		sql = strings.TrimLeft(sql, " \t\n\r\f(")
		switch {
		case strings.HasPrefix(sql, "--"):
			sql = strings.TrimLeftFunc(sql, func(c rune) bool { return c != '\n' && c != '\r' })
		case strings.HasPrefix(sql, "/*"):
			sql = skipBlockComment(sql)
		default:
			rest := strings.TrimLeftFunc(sql, func(c rune) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' })
			return sql[:len(sql)-len(rest)]
		}
	}
}

// skipBlockComment returns what follows the comment at the start of sql. Comments nest.
func skipBlockComment(sql string) string {
	for depth := 0; sql != ""; {
		switch {
		case strings.HasPrefix(sql, "/*"):
			depth, sql = depth+1, sql[2:]
		case strings.HasPrefix(sql, "*/"):
			if depth, sql = depth-1, sql[2:]; depth == 0 {
				return sql
			}
		default:
			sql = sql[1:]
		}
	}
	return ""
}
