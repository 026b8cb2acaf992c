// Package routes serves route queries. It builds routes from the tables, and caches them.
package routes
