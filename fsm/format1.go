package fsm

// UnknownHost is the host of a broker whose registration was converted from format 1, which stored none. No request can
// come from this host.
//
// Format 1 also did not store what the broker has declared, so
// a permission that an administrator has removed looks like a declaration that the broker has changed since. Therefore
// the settings in effect stay until the broker sends a new DataVersion, as they did in format 1.
const UnknownHost = "unknown"

// keepsConverted reports whether the queue settings of the group were converted from format 1, and must stay in effect.
// The argument says whether the registration has a new DataVersion. In that case, they count as converted no longer.
func (op *registerOp) keepsConverted(isNew bool) bool {
	of, _ := op.d.index.Get(op.after.Name)
	if of.host != UnknownHost {
		return false
	}
	if isNew {
		of.host = ""
		op.d.index.Put(op.after.Name, of)
	}
	return !isNew
}
