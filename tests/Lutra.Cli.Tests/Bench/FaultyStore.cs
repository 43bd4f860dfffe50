using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Lutra.Cli.Tests.Bench;

/// <summary>Passes gRPC calls to a node and lets a test change the replies. A hook that throws <see cref="IOException"/> breaks the call.</summary>
internal sealed class FaultyStore : IAsyncDisposable
{
    private readonly GrpcChannel node;
    private readonly WebApplication app;

    private FaultyStore(string address)
    {
        node = new GrpcChannel(new Uri($"http://{address}"));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        app = builder.Build();
        app.Run(ServeAsync);
    }

    public string Address => new Uri(app.Urls.Single()).Authority;

    /// <summary>Returns the events to send in place of one.</summary>
    public Func<Event, Event[]> OnEvent { get; set; } = change => [change];

    public Func<WatchCreateRequest, Task> OnWatch { get; set; } = _ => Task.CompletedTask;

    public Action<TxnRequest, TxnResponse> OnTransaction { get; set; } = (_, _) => { };

    public Action<RangeRequest, RangeResponse> OnRange { get; set; } = (_, _) => { };

    /// <summary>The path of a method that gets the status PermissionDenied.</summary>
    public string? DeniedPath { get; set; }

    public static async Task<FaultyStore> StartAsync(string address)
    {
        var store = new FaultyStore(address);
        await store.app.StartAsync();
        return store;
    }

    public async ValueTask DisposeAsync()
    {
        await app.DisposeAsync();
        node.Dispose();
    }

    private static async Task<T> ReadAsync<T>(HttpContext http, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var prefix = new byte[5];
        await http.Request.Body.ReadExactlyAsync(prefix, http.RequestAborted);
        var message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
        await http.Request.Body.ReadExactlyAsync(message, http.RequestAborted);
        return parser.ParseFrom(message);
    }

    private static async Task WriteAsync(HttpContext http, IMessage message)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - 5);
        await http.Response.Body.WriteAsync(frame, http.RequestAborted);
    }

    private async Task ServeAsync(HttpContext http)
    {
        http.Response.ContentType = "application/grpc";
        if (http.Request.Path.Value == DeniedPath)
        {
            http.Response.AppendTrailer("grpc-status", "7");
            return;
        }

        try
        {
            await (http.Request.Path.Value switch
            {
                "/etcdserverpb.Watch/Watch" => WatchAsync(http),
                "/etcdserverpb.KV/Txn" => PassAsync(http, TxnRequest.Parser, TxnResponse.Parser, OnTransaction),
                "/etcdserverpb.KV/Range" => PassAsync(http, RangeRequest.Parser, RangeResponse.Parser, OnRange),

                // A message keeps the fields that it does not know.
                _ => PassAsync(http, Empty.Parser, Empty.Parser, (_, _) => { }),
            });
            http.Response.AppendTrailer("grpc-status", "0");
        }
        catch (GrpcException refusal)
        {
            http.Response.AppendTrailer("grpc-status", $"{refusal.Status}");
            http.Response.AppendTrailer("grpc-message", Uri.EscapeDataString(refusal.Message));
        }
        catch (IOException)
        {
            http.Abort();
        }
    }

    private async Task PassAsync<TRequest, TReply>(HttpContext http, MessageParser<TRequest> requests, MessageParser<TReply> replies, Action<TRequest, TReply> change)
        where TRequest : IMessage<TRequest>
        where TReply : class, IMessage<TReply>
    {
        var request = await ReadAsync(http, requests);
        var reply = await node.CallAsync(http.Request.Path.Value![1..], request, replies, http.RequestAborted);
        change(request, reply);
        await WriteAsync(http, reply);
    }

    private async Task WatchAsync(HttpContext http)
    {
        await using var watch = node.Open("etcdserverpb.Watch/Watch", WatchResponse.Parser, http.RequestAborted);
        _ = Task.Run(async () =>
        {
            while (await ReadAsync(http, WatchRequest.Parser) is var request)
            {
                if (request.CreateRequest is { } create)
                    await OnWatch(create);
                await watch.SendAsync(request, CancellationToken.None);
            }
        });
        while (await watch.ReadAsync(http.RequestAborted) is { } response)
        {
            Event[] events = [.. response.Events.SelectMany(OnEvent)];
            response.Events.Clear();
            response.Events.AddRange(events);
            await WriteAsync(http, response);
        }
    }
}
