using System.Buffers.Binary;
using System.Net;
using System.Text;
using Google.Protobuf;

namespace Lutra.Bench.Neighbours;

internal enum Api
{
    Grpc,
    Gateway,
    Rest,
}

/// <summary>An encoded request that can be sent any number of times.</summary>
internal sealed record Request(Api Api, HttpMethod Method, string Path, byte[]? Body)
{
    public const int GrpcPrefixBytes = 5;

    private static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    /// <param name="method">Such as <c>KV/Put</c>. The default package is etcdserverpb.</param>
    public static Request Grpc(string method, IMessage message)
    {
        var body = new byte[GrpcPrefixBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), body.Length - GrpcPrefixBytes);
        message.WriteTo(body.AsSpan(GrpcPrefixBytes));
        return new(Api.Grpc, HttpMethod.Post, method.Contains('.', StringComparison.Ordinal) ? $"/{method}" : $"/etcdserverpb.{method}", body);
    }

    public static Request Gateway(string path, IMessage message) => new(Api.Gateway, HttpMethod.Post, $"/v3/{path}", Encoding.UTF8.GetBytes(Json.Format(message)));

    /// <param name="line">The method, the path and an optional body, separated by spaces.</param>
    public static Request Rest(string line)
    {
        var words = line.Split(' ', 3);
        return new(Api.Rest, HttpMethod.Parse(words[0]), words[1], words.Length > 2 ? Encoding.UTF8.GetBytes(words[2]) : null);
    }

    /// <summary>Throws if the status or the trailers received so far report an error.</summary>
    public static void Check(HttpResponseMessage response)
    {
        response.EnsureSuccessStatusCode();
        var headers = response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders;
        if (headers.TryGetValues("grpc-status", out var status) && status.First() != "0")
            throw new HttpRequestException($"gRPC status {status.First()}: {(headers.TryGetValues("grpc-message", out var text) ? text.First() : "")}");
    }

    /// <summary>Repeats the message of a streaming call. REST has no such calls.</summary>
    public Request Times(int count) => Api == Api.Rest ? this : this with { Body = [.. Enumerable.Repeat(Body!, count).SelectMany(body => body)] };

    /// <summary>Returns when the response headers have arrived. Never retries.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpClient http, CancellationToken cancellationToken)
    {
        var message = new HttpRequestMessage(Method, Path)
        {
            Version = Api == Api.Grpc ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = Body is null ? null : new ByteArrayContent(Body) { Headers = { ContentType = new(Api == Api.Grpc ? "application/grpc" : "application/json") } },
        };
        return http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
    }

    /// <summary>Makes a gRPC call that has one response.</summary>
    public async Task<T> CallAsync<T>(HttpClient http, MessageParser<T> parser)
        where T : IMessage<T>
    {
        using var timeout = new CancellationTokenSource(http.Timeout);
        using var response = await SendAsync(http, timeout.Token);
        var body = await response.Content.ReadAsByteArrayAsync(timeout.Token);
        Check(response);
        return body.Length >= GrpcPrefixBytes ? parser.ParseFrom(body.AsSpan(GrpcPrefixBytes)) : throw new IOException("The response has no message.");
    }
}
