//case:key ada
//case:key Zoë <zoe@example.com>

package main

import (
	"context"
	"encoding/json"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"
)

func load(key string) ([]byte, error) {
	message, err := structpb.NewStruct(map[string]any{"name": key, "sizes": []any{1.5, len(key)}})
	if err != nil {
		return nil, err
	}
	client := connect.NewClient[structpb.Struct, structpb.Struct](http.DefaultClient, origin()+"/test.Mirror/Reflect")
	response, err := client.CallUnary(context.Background(), connect.NewRequest(message))
	if err != nil {
		return nil, err
	}
	return json.Marshal(response.Msg.AsMap())
}
