package httpapi

import (
	"context"

	"namesrv/admin/api"
)

func (f *fakeTables) UndeleteTopic(_ context.Context, topic string,
	_ api.RestoreTopicsOptions) (api.Undeletion, error) {
	return api.Undeletion{Topic: topic}, f.err
}

func (f *fakeTables) UndeletePlan(_ context.Context, topic string, _ api.RestoreTopicsOptions) (api.Undeletion, error) {
	return api.Undeletion{Topic: topic}, f.err
}
