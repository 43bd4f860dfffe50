using System.Net;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Http2.Hpack;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using static Lutra.Server.Tests.Http2.Frames;

namespace Lutra.Server.Tests.Http2;

/// <summary>Sends the same frames to Lutra and to Kestrel, both serving the REST API. The outcomes are equal except where a case says why not.</summary>
public sealed class KestrelComparisonTests(KestrelComparisonTests.Servers servers) : IClassFixture<KestrelComparisonTests.Servers>
{
    private const string Ok = "200", Malformed = "stream ProtocolError", Broken = "connection ProtocolError", WrongSize = "connection FrameSizeError";

    private static readonly (string Name, string Value)[] Put = Request("PUT", "/key/k");
    private static readonly byte[] Open = Headers(1, isLast: false, Put);
    private static readonly byte[] End = Data(1, "v"u8, isLast: true);

    // Keeps the response from ending, so that the stream stays half-closed.
    private static readonly byte[] NoWindow = Setting(SettingId.InitialWindowSize, 0);

    private static readonly Dictionary<string, (byte[] Frames, string Lutra, string? Kestrel)> Cases = new()
    {
        ["a request"] = ([.. Open, .. End], Ok, null),
        ["padding"] = ([.. Open, .. Frame(FrameType.Data, 1, [2, 7, 0, 0], FrameFlags.Padded), .. End], Ok, null),
        ["trailers"] = ([.. Open, .. Headers(1, true, ("a", "b"))], Ok, null),
        ["te: trailers"] = (With(("te", "trailers")), Ok, null),
        ["a value that ends in a space"] = (With(("x-a", "1 ")), Ok, null),
        ["100-continue"] = (With(("expect", "100-continue")), Ok, null),
        ["an unknown frame"] = ([.. Frame((FrameType)99, 5, [1]), .. Open, .. End], Ok, null),
        ["PRIORITY on an idle stream"] = ([.. Frame(FrameType.Priority, 9, [0, 0, 0, 0, 1]), .. Open, .. End], Ok, null),
        ["no compression table"] = ([.. Setting(SettingId.HeaderTableSize, 0), .. Open, .. End], Ok, null),
        ["150 fields"] = (With([.. Enumerable.Range(0, 150).Select(number => ($"x-{number}", "1"))]), "431", null),
        ["too much padding"] = ([.. Open, .. Frame(FrameType.Data, 1, [5, 0], FrameFlags.Padded)], Broken, null),
        ["DATA on an idle stream"] = (End, Broken, null),
        ["DATA on stream 0"] = (Data(0, []), Broken, null),
        ["RST_STREAM on an idle stream"] = (Reset(1), Broken, null),
        ["WINDOW_UPDATE on an idle stream"] = (WindowUpdate(1, 1), Broken, null),
        ["an even stream"] = (Headers(2, true, Put), Broken, null),
        ["CONTINUATION alone"] = (Frame(FrameType.Continuation, 1, [0x82], FrameFlags.EndHeaders), Broken, null),
        ["an interrupted header block"] = ([.. Frame(FrameType.Headers, 1, [0x82]), .. Ping], Broken, null),
        ["PUSH_PROMISE"] = ([.. Open, .. Frame(FrameType.PushPromise, 1, Number(2))], Broken, null),
        ["PRIORITY on stream 0"] = (Frame(FrameType.Priority, 0, [0, 0, 0, 1, 1]), Broken, null),
        ["PRIORITY that depends on itself"] = (Frame(FrameType.Priority, 1, [0, 0, 0, 1, 1]), Broken, null),
        ["GOAWAY on a stream"] = (Frame(FrameType.GoAway, 1, new byte[8]), Broken, null),
        ["PING on a stream"] = (Frame(FrameType.Ping, 1, new byte[8]), Broken, null),
        ["ENABLE_PUSH of 2"] = (Setting(SettingId.EnablePush, 2), Broken, null),
        ["WINDOW_UPDATE of 0"] = (WindowUpdate(0, 0), Broken, null),
        ["a short PRIORITY"] = (Frame(FrameType.Priority, 1, [0, 0, 0, 0]), WrongSize, null),
        ["a short GOAWAY"] = (Frame(FrameType.GoAway, 0, [0, 0, 0, 0]), WrongSize, null),
        ["a short RST_STREAM"] = ([.. Open, .. Frame(FrameType.ResetStream, 1, [0])], WrongSize, null),
        ["a short PING"] = (Frame(FrameType.Ping, 0, [0]), WrongSize, null),
        ["a short SETTINGS"] = (Frame(FrameType.Settings, 0, [0]), WrongSize, null),
        ["an unknown table index"] = (Frame(FrameType.Headers, 1, [0xf0], FrameFlags.EndHeaders), "connection CompressionError", null),
        ["the connection's window overflows"] = (WindowUpdate(0, int.MaxValue), "connection FlowControlError", null),
        ["a stream's window overflows"] = ([.. Open, .. WindowUpdate(1, int.MaxValue)], "stream FlowControlError", null),
        ["SETTINGS make a window overflow"] =
            ([.. Open, .. WindowUpdate(1, 1), .. Setting(SettingId.InitialWindowSize, int.MaxValue)], "connection FlowControlError", null),
        ["no :method"] = (Headers(1, true, Put[1..]), Malformed, null),
        ["a space in :method"] = (Headers(1, true, Request("G T", "/")), Malformed, null),
        ["an empty :path"] = (Headers(1, true, Request("GET", "")), Malformed, null),
        ["a body below its length"] = (With(("content-length", "2")), Malformed, null),
        ["a body above its length"] = (With(("content-length", "0")), Malformed, null),

        // Kestrel ends the connection where RFC 9113 asks only for a stream error. Behind a proxy, the other streams belong to other clients.
        ["an upper-case name"] = (With(("X-A", "1")), Malformed, Broken),
        ["a line break in a value"] = (With(("x-a", "1\r\n2")), Malformed, Broken),
        ["a connection-specific field"] = (With(("connection", "close")), Malformed, Broken),
        ["te: gzip"] = (With(("te", "gzip")), Malformed, Broken),
        ["a late pseudo-header"] = (Headers(1, true, [.. Put[1..], Put[0]]), Malformed, Broken),
        ["a second :path"] = (Headers(1, true, [(":path", "/"), .. Put]), Malformed, Broken),
        ["an unknown pseudo-header"] = (Headers(1, true, [(":other", "1"), .. Put]), Malformed, Broken),
        ["a pseudo-header in trailers"] = ([.. Open, .. Headers(1, true, Put[0])], Malformed, Broken),
        ["trailers that do not end the stream"] = ([.. Open, .. Headers(1, false, ("a", "b"))], Malformed, Broken),
        ["a stream's WINDOW_UPDATE of 0"] = ([.. Open, .. WindowUpdate(1, 0)], Malformed, Broken),
        ["DATA on a half-closed stream"] = ([.. NoWindow, .. Open, .. End, .. End], "stream StreamClosed", "connection StreamClosed"),
        ["HEADERS on a half-closed stream"] = ([.. NoWindow, .. Open, .. End, .. Open], "stream StreamClosed", "connection StreamClosed"),
        ["DATA after a reset"] = ([.. Open, .. Reset(1), .. End], "stream StreamClosed", "connection StreamClosed"),

        // Section 5.1.1 names PROTOCOL_ERROR.
        ["a decreasing stream"] = ([.. Headers(5, false, Put), .. Open], Broken, "connection StreamClosed"),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_same_frames_have_the_same_outcome(string name)
    {
        var (frames, lutra, kestrel) = Cases[name];
        Assert.Equal((lutra, kestrel ?? lutra), (await OutcomeAsync(servers.Lutra.Port, frames), await OutcomeAsync(servers.KestrelPort, frames)));
    }

    private static byte[] With(params (string, string)[] fields) => [.. Headers(1, isLast: false, [.. Put, .. fields]), .. End];

    private static async Task<string> OutcomeAsync(int port, byte[] frames)
    {
        using var connection = await RawHttp2.ConnectAsync($"127.0.0.1:{port}");
        await connection.SendBytesAsync(frames);
        var (decoder, fields) = (new HpackDecoder(64 * 1024), new List<HeaderField>());
        while (await connection.NextAsync() is var (frame, payload))
        {
            if (frame.Type == FrameType.GoAway)
                return $"connection {(Http2Error)NumberAt(payload, 4)}";
            if (frame.Type == FrameType.ResetStream)
                return $"stream {(Http2Error)NumberAt(payload)}";
            if (frame.Type == FrameType.Headers)
                decoder.Decode(payload, fields);
            if (frame is { Type: FrameType.Headers or FrameType.Data, EndsStream: true })
                return fields.Last(field => field.Name == ":status").Value;
        }

        return "closed";
    }

    public sealed class Servers : IAsyncLifetime
    {
        private WebApplication kestrel = null!;

        internal RunningServer Lutra { get; private set; } = null!;

        internal int KestrelPort => new Uri(kestrel.Urls.Single()).Port;

        public async ValueTask InitializeAsync()
        {
            Lutra = await RunningServer.StartAsync();
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.ConfigureKestrel(options => options.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
            kestrel = builder.Build();
            kestrel.MapLutra(Lutra.Store).AllowAnonymous();
            await kestrel.StartAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await kestrel.DisposeAsync();
            await Lutra.DisposeAsync();
        }
    }
}
