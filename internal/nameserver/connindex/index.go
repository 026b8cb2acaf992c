package connindex

// Index contains the brokers that use each open connection, by the ID of the connection. B identifies a broker. The
// owner must guard it with a mutex.
type Index[B comparable] map[uint64]map[B]bool

// Add records that a broker uses a connection.
func (index Index[B]) Add(conn uint64, broker B) {
	if index[conn] == nil {
		index[conn] = make(map[B]bool)
	}
	index[conn][broker] = true
}

// Remove records that a broker no longer uses a connection.
func (index Index[B]) Remove(conn uint64, broker B) {
	if delete(index[conn], broker); len(index[conn]) == 0 {
		delete(index, conn)
	}
}
