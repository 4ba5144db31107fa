package applications_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var silence = flag.Duration("silence", 0, "how long a gRPC stream stays idle; 70s outlasts the limits on uploads and pings")

func TestGRPC(t *testing.T) {
	t.Parallel()
	compare(t, func(s *site) {
		service := &echoService{started: make(chan struct{}), abandoned: make(chan struct{}, 2)}
		server := grpc.NewServer()
		pb.RegisterTestServiceServer(server, service)
		s.serve(server.Serve, server.Stop)
		s.startProxy(func(admin string) []string { // the one-line command has no flag for h2c
			ttl := map[mode]string{withTTL: ", default-ttl: 10m"}[s.mode]
			return []string{servicetest.WriteFile(s, s.dir, "proxy.yaml", fmt.Sprintf(`
version: 1
listen: { proxy: { address: %q, h2c: true, access-log: true }, admin: { address: %q } }
redis: { mode: embedded }
routes: [{ path: /, namespace: grpc }]
namespaces: { grpc: { loader: { http: { origin: "http://%s", h2c: true%s } } } }
`, s.address, admin, s.origin, ttl))}
		})
		conn, err := grpc.NewClient("passthrough:///"+s.address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy())
		s.check(err)
		defer func() { _ = conn.Close() }()
		client := pb.NewTestServiceClient(conn)
		ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(s.Context(), "note-bin", "\x00\xff"), time.Minute+*silence)
		defer cancel()

		for _, body := range []string{"one", "two", noise(1 << 20)} {
			var header, trailer metadata.MD
			reply, err := client.UnaryCall(ctx, &pb.SimpleRequest{Payload: payload(body)}, grpc.Header(&header), grpc.Trailer(&trailer))
			s.check(err)
			s.expect("unary "+digest(body), fmt.Sprintf("%q %q %s", header["note-bin"], trailer["result"], reply.Payload.Body), `["\x00\xff"] ["done"] `+body)
		}

		// An error before the first message is a single frame, with headers and trailers in one.
		var trailer metadata.MD
		_, err = client.UnaryCall(ctx, &pb.SimpleRequest{}, grpc.Trailer(&trailer))
		s.expect("error", fmt.Sprint(trailer["result"], err), "[done] rpc error: code = InvalidArgument desc = no payload: 100 % émpty")
		_, err = client.EmptyCall(ctx, &pb.Empty{})
		s.expect("unknown method", fmt.Sprint(err), "Unimplemented")

		download, err := client.StreamingOutputCall(ctx, &pb.StreamingOutputCallRequest{})
		s.check(err)
		s.expect("server stream", receiveAll(download), "0 1 2 rpc error: code = OutOfRange desc = no more messages [done]")

		// Each message is sent only after the answer to the one before.
		converse := func(ctx context.Context) pb.TestService_FullDuplexCallClient {
			stream, err := client.FullDuplexCall(ctx)
			s.check(err)
			for _, word := range []string{"ping", "pong"} {
				s.check(stream.Send(&pb.StreamingOutputCallRequest{Payload: payload(word)}))
				reply, err := stream.Recv()
				s.check(err)
				s.expect("bidirectional "+word, string(reply.Payload.Body), word)
			}
			return stream
		}
		stream := converse(ctx)
		time.Sleep(*silence)
		s.check(stream.CloseSend())
		s.expect("end by the client", receiveAll(stream), "EOF")
		stream = converse(ctx)
		s.check(stream.Send(&pb.StreamingOutputCallRequest{}))
		s.expect("end by the server", receiveAll(stream), "InvalidArgument")

		leaving, leave := context.WithCancel(ctx)
		converse(leaving)
		leave()
		await := func(event string, happened chan struct{}) {
			select {
			case <-happened:
			case <-ctx.Done():
				s.Fatalf("timed out waiting until %s", event)
			}
		}
		await("the cancellation reaches the server", service.abandoned)

		// Silent clients learn that the server is gone, before and after its headers.
		stream = converse(ctx)
		upload, err := client.StreamingInputCall(ctx)
		s.check(err)
		await("the call reaches the server", service.started)
		server.Stop()
		s.expect("lost server before the headers", status.Code(upload.RecvMsg(new(pb.StreamingInputCallResponse))).String(), "Unavailable")
		lost := codes.Internal // the proxy can only reset the stream
		if s.mode == direct {
			lost = codes.Unavailable
		}
		if _, err := stream.Recv(); status.Code(err) != lost {
			s.Errorf("lost server after the headers: got %v, want %s", err, lost)
		}
		servicetest.Eventually(s, "the calls are logged as forwarded", func() bool { return s.mode == direct || s.count("/*/*", "fwd=method") > 0 })
	})
}

func payload(body string) *pb.Payload { return &pb.Payload{Body: []byte(body)} }

func receiveAll(stream grpc.ServerStreamingClient[pb.StreamingOutputCallResponse]) (text string) {
	for {
		reply, err := stream.Recv()
		if err != nil {
			return fmt.Sprint(text, err, stream.Trailer()["result"])
		}
		text += string(reply.Payload.Body) + " "
	}
}

type echoService struct {
	pb.UnimplementedTestServiceServer
	started   chan struct{} // closed when StreamingInputCall has begun
	abandoned chan struct{} // gets a value when a bidirectional call breaks off
}

var errNoPayload = status.Error(codes.InvalidArgument, "no payload: 100 % émpty")

func (*echoService) UnaryCall(ctx context.Context, request *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	if err := grpc.SetTrailer(ctx, metadata.Pairs("result", "done")); err != nil {
		return nil, err
	}
	if request.Payload == nil {
		return nil, errNoPayload
	}
	return &pb.SimpleResponse{Payload: request.Payload}, grpc.SetHeader(ctx, metadata.MD{"note-bin": metadata.ValueFromIncomingContext(ctx, "note-bin")})
}

func (*echoService) StreamingOutputCall(_ *pb.StreamingOutputCallRequest, stream pb.TestService_StreamingOutputCallServer) error {
	for n := range 3 {
		if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: payload(fmt.Sprint(n))}); err != nil {
			return err
		}
	}
	stream.SetTrailer(metadata.Pairs("result", "done"))
	return status.Error(codes.OutOfRange, "no more messages")
}

func (e *echoService) StreamingInputCall(stream pb.TestService_StreamingInputCallServer) error {
	close(e.started)
	_, err := stream.Recv()
	return err
}

func (e *echoService) FullDuplexCall(stream pb.TestService_FullDuplexCallServer) error {
	for {
		request, err := stream.Recv()
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			e.abandoned <- struct{}{}
			return err
		case request.Payload == nil:
			return errNoPayload
		}
		if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: request.Payload}); err != nil {
			return err
		}
	}
}
