package membership

// The titles of the events that record a removal end with these texts.
const (
	WasRemoved  = "was removed from the cluster"
	ToldToLeave = "was asked to leave the cluster"
)
