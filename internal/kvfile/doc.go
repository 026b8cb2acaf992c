// Package kvfile reads the Apache NameServer's kvConfig.json, for bootstrap and for "namesrv kv import".
package kvfile
