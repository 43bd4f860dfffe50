using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Google.Protobuf;
using Lutra.Server.Auth;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd;
using Lutra.Server.Etcd.Gateway;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Rest;
using Lutra.Server.Transport.Port;
using Microsoft.AspNetCore.Http;

namespace Lutra.Fuzz.Targets;

/// <summary>
/// A request to etcd's JSON gateway, in the form of <see cref="RestTarget"/>. A stopped node answers it, so everything up to the
/// call itself runs. Then the body is read as the messages of a stream, which such a node does not look at. A stream's message must read as
/// the same after it was written as JSON.
/// </summary>
internal sealed class GatewayTarget : FuzzTarget
{
    private const int MessageBytesMax = 128 * 1024;
    private const int MessagesMax = 50;

    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    // The only invalid requests that get the status 500. etcd gives them the code UNKNOWN, and the gateway answers as etcd does.
    private static readonly string[] RefusalsOfEtcd =
    [
        """{"error":"\"leader\" field must be provided","code":2,"message":"\"leader\" field must be provided"}""",
        """{"error":"etcdserver: unknown method","code":2,"message":"etcdserver: unknown method"}""",
    ];

    private readonly UnforeseenFailures failures = new();
    private readonly EtcdApi api;
    private readonly EtcdGateway gateway;

    public GatewayTarget()
    {
        api = new EtcdApi(StoppedNode.Open(), new Authenticator(new AuthOptions()), new EtcdFaceOptions(), false, CancellationToken.None);
        gateway = new EtcdGateway(api, failures);
    }

    public override string Name => "etcd.gateway";

    // Most of its time goes into the requests around the parser.
    public override int Share => 6;

    public override IReadOnlyList<string> Words { get; } =
    [
        "\n", "\n\n", "\"", "{", "}", "[", "]", ",", ":", "null", "true", "-1", "1e400", "1.5", "\"9223372036854775808\"", "\\ud800", "\\u0000", "\"key\"", "\"range_end\"", "\"rangeEnd\"",
        "\"success\"", "\"request_txn\"", "\"requestRange\"", "\"request_put\"", "\"compare\"", "\"create_request\"", "{}", "\"ID\"", "\"TTL\"", "\"AAA=\"", "\"A\"", "\"DESCEND\"", "\"@type\"",
        "/v3/kv/range", "/v3alpha/", "Authorization: a.1", "Grpc-Timeout: 1S", "Grpc-Metadata-token: x", "Origin: http://x",
    ];

    public override byte[] Example(Random random)
    {
        var route = GatewayRoute.All[random.Next(GatewayRoute.All.Count)];
        var draw = new ProtoDraw(random);
        var messages = Enumerable.Range(0, route.Method.IsClientStreaming ? random.Next(4) : 1).Select(_ => Formatter.Format(draw.Message(route.Method.InputType)));
        return Encoding.UTF8.GetBytes($"POST /v3{route.Path}\nGrpc-Timeout: 5S\n\n{string.Join('\n', messages)}");
    }

    public override void Parse(byte[] input)
    {
        var http = Bed(() => RequestText.ToHttp(input));
        if (http is null)
            return;
        var target = RestRoutes.Table.Find(http, mount: "").Target;
        if (!EtcdGateway.Serves(target))
            return;
        Answer(http, target);
        var path = $"/{target.Subpath}";
        if (GatewayRoute.All.FirstOrDefault(route => route.Path == path) is { } known)
            ReadMessages(known, input);
    }

    public override bool IsDeclared(Exception exception) => exception is GrpcException;

    private void Answer(HttpContext http, RequestTarget target)
    {
        using var client = new CancellationTokenSource();
        using var body = new MemoryStream();
        (http.RequestAborted, http.Response.Body) = (client.Token, body);
        var answer = gateway.HandleAsync(http, target);

        // As in etcd, a stream of watches outlasts its requests, and ends when the client leaves.
        if (Uri.UnescapeDataString($"{target.Subpath}") == "watch")
            client.Cancel();
        Require(answer.Wait(TimeSpan.FromMinutes(1)), "the request has no end");
        CompletingResponse.Complete(http);
        if (failures.Take() is { } failure)
            throw new InvalidDataException("The request failed in a way that nobody foresaw.", failure);
        Bed(() => http.Response.BodyWriter.FlushAsync().AsTask().Result);
        var text = Bed(() => Encoding.UTF8.GetString(body.ToArray()));
        Require(
            http.Response.StatusCode is >= 200 and < 500 or 501 or 503 || RefusalsOfEtcd.Contains(text),
            $"the answer is {http.Response.StatusCode}: {text}");
        Require(api.Accounts.All.Connections == 0, "the account of the request is still open");
    }

    private void ReadMessages(GatewayRoute route, byte[] input)
    {
        var body = input.AsSpan().IndexOf("\n\n"u8);
        if (body < 0 || !route.Method.IsClientStreaming)
            return;
        var reader = Bed(() => PipeReader.Create(new MemoryStream(input, body + 2, input.Length - body - 2), new StreamPipeReaderOptions(bufferSize: 1024, minimumReadSize: 1)));
        var requests = new GatewayMessageReader(new ClientBodyReader(reader), route.Method.InputType, MessageBytesMax);
        // The memory of one input is free when the next one is read.
        for (var count = 0; count < MessagesMax && Next(requests.ReadAsync(CancellationToken.None)); count++)
        {
            Require(
                Bed(() =>
                {
                    var read = route.Method.InputType.Parser.ParseFrom(requests.Message.Span);
                    var json = new ArrayBufferWriter<byte>();
                    var transcoder = new JsonTranscoder(json);
                    transcoder.Begin(route.Method.InputType, requests.Message.Length);
                    transcoder.Write(requests.Message.Span);
                    var again = GatewayJson.Parse(route.Method.InputType, new(json.WrittenMemory));
                    return read.Equals(route.Method.InputType.Parser.ParseFrom(again));
                }),
                "a message that was read is written as another");
        }
    }

    private static bool Next(ValueTask<bool> read)
    {
        Require(read.IsCompleted, "it waits for a body that has ended");
        return read.Result;
    }
}
