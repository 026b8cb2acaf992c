// Package pemfile reads certificates and keys in PEM format, in the forms in which people save them.
package pemfile
