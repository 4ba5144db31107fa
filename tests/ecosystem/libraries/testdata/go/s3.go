//case:key article.md
//case:key items.json

package main

import (
	"context"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// The origin's files are the bucket. With static credentials, the client looks for no others.
func load(key string) ([]byte, error) {
	client := s3.New(s3.Options{
		Region:       "eu-west-1",
		BaseEndpoint: aws.String(origin()),
		UsePathStyle: true,
		HTTPClient:   http.DefaultClient,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "test", SecretAccessKey: "test"}, nil
		}),
	})
	object, err := client.GetObject(context.Background(), &s3.GetObjectInput{Bucket: aws.String("files"), Key: &key})
	if err != nil {
		return nil, err
	}
	defer object.Body.Close()
	return io.ReadAll(object.Body)
}
