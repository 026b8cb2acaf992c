package httpapi

import (
	"net/http"
	"strconv"

	"namesrv/admin/api"
)

func (h *handler) join(r *http.Request) (any, error) {
	var body api.JoinRequest
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	if body.Address == "" {
		return nil, failure(api.KindBadRequest, `the body needs "address"`)
	}
	addAuditFields(r, "id", body.ID, "address", body.Address, "replace", body.Replace)
	if body.Replica {
		addAuditFields(r, "replica", true)
	}
	return changed(h.Cluster.Join(r.Context(), body))
}

func (h *handler) remove(r *http.Request) (any, error) {
	force, err := flagOf(r, "force")
	if err != nil {
		return nil, err
	}
	return changed(h.Cluster.Remove(r.Context(), r.PathValue("id"), force))
}

func (h *handler) promote(r *http.Request) (any, error) {
	return changed(h.Cluster.Promote(r.Context(), r.PathValue("id")))
}

func (h *handler) demote(r *http.Request) (any, error) {
	return changed(h.Cluster.Demote(r.Context(), r.PathValue("id")))
}

func (h *handler) transfer(r *http.Request) (any, error) {
	var body api.TransferBody
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	addAuditFields(r, "to", body.To)
	return changed(h.Cluster.Transfer(r.Context(), body.To))
}

func changed(c api.Change, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	if c.VotersBefore > 0 {
		c.MajorityBefore, c.MajorityAfter = c.VotersBefore/2+1, c.VotersAfter/2+1
	}
	if c.VotersBefore > 1 && c.VotersAfter == 1 {
		c.Warnings = append(c.Warnings, "Only one voter is left: the cluster loses its quorum if it fails.")
	}
	c.Warnings = append(c.Warnings, sizeWarnings(c.VotersAfter)...)
	return c, nil
}

// flagOf returns the value of a boolean parameter in the URL. A missing parameter is false.
func flagOf(r *http.Request, name string) (bool, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return false, nil
	}
	yes, err := strconv.ParseBool(text)
	if err != nil {
		return false, failure(api.KindBadRequest, "%s=%q: use true or false", name, text)
	}
	return yes, nil
}
